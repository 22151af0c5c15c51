using System.ComponentModel;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Web.Queries;

// The JSON form of query results in the HTTP API and its OpenAPI description. actorctl compiles this file too.

sealed record ListedGrainView(
    string Identity,
    [property: Description("The version of the grain's last change.")] ulong Version,
    [property: Description("The size of the stored state, without collections.")] int Bytes)
{
    const int MaxStateDepth = 512;

    public static JsonSerializerOptions Json { get; } = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = MaxStateDepth + 8,
    };

    [Description("The state, if it was requested."), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JsonElement? State { get; init; }

    [Description("Why the requested state cannot be read."), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? StateError { get; init; }

    [Description("The time of the last change, in milliseconds since 1970."), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? ChangedMs { get; init; }

    [Description("The application version that made the last change."), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ChangedBy { get; init; }

    public static ListedGrainView Of(GrainEntry grain)
    {
        var view = new ListedGrainView(grain.Identity, grain.Version, grain.Bytes)
        {
            StateError = grain.StateError,
            ChangedMs = grain.ChangedAt?.ToUnixTimeMilliseconds(),
            ChangedBy = grain.ChangedBy,
        };
        if (grain.StateJson is not { } state) return view;
        try
        {
            // Copying the element rejects unpaired surrogates, which parsing accepts.
            return view with { State = JsonSerializer.SerializeToElement(JsonElement.Parse(state, new() { MaxDepth = MaxStateDepth }), Json) };
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            return view with { StateError = $"The state cannot be shown as JSON: {e.Message}" };
        }
    }
}

sealed record GrainPageView(
    IReadOnlyList<ListedGrainView> Grains,
    [property: Description("Pass it as `after` to read the next page, even if this page is empty. It is null on the last page.")] string? Next,
    [property: Description("The number of rows that were read for this page.")] long Examined)
{
    public static GrainPageView Of(GrainPage<GrainEntry> page) => new([.. page.Items.Select(ListedGrainView.Of)], page.Next, page.Examined);
}

sealed record GrainCountView(long Count, [property: Description("Unless it is null, pass it as `after` and add up the counts.")] string? Next)
{
    public static GrainCountView Of(GrainCountPage page) => new(page.Count, page.Next);
}

sealed record GrainIndexView(
    [property: Description("The indexed properties, separated by commas.")] string Name,
    [property: Description("Building, Ready or Dropping.")] string Phase,
    bool Ready,
    int Partitions,
    int ReadyPartitions,
    [property: Description("The grains processed so far in the partitions that are not ready.")] long IndexedGrains,
    long RemainingGrains);

sealed record GrainIndexesView(IReadOnlyList<GrainIndexView> Indexes)
{
    public static GrainIndexesView Of(IEnumerable<GrainIndexProgress> indexes) => new([.. indexes.Select(Of)]);

    static GrainIndexView Of(GrainIndexProgress index) => new(
        index.Name, index.Phase.ToString(), index.Phase == GrainIndexPhase.Ready, index.Partitions, index.ReadyPartitions, index.IndexedGrains,
        index.RemainingGrains);
}
