using System.Text.Json;

namespace ActorCluster.Cli.Transfer;

/// <summary>A row of the table <c>OrleansStorage</c>.</summary>
/// <param name="ServiceId">The Orleans service that wrote it.</param>
/// <param name="StateName">
/// The column <c>GrainTypeString</c>. Despite its name, it holds the name of the state, which is <c>state</c> for every <c>Grain&lt;T&gt;</c>.
/// </param>
/// <param name="N0">The first half of a Guid key.</param>
/// <param name="N1">The second half of a Guid key, or an integer key.</param>
/// <param name="Extension">A string key, or the extension of a compound key.</param>
/// <param name="Payload">The serialized state.</param>
sealed record OrleansRow(string ServiceId, string StateName, long N0, long N1, string? Extension, byte[] Payload)
{
    const int MaxDepth = 200;

    /// <summary>Gets the class that the state names, an empty string if it names none, or null if the state is not JSON.</summary>
    public string? StateClass { get; } = ClassOf(Payload);

    /// <summary>Gets the text that distinguishes the rows of one grain type, as far as the table allows.</summary>
    public string Type => StateClass is { Length: > 0 } ? $"{StateName}/{StateClass}" : StateName;

    static string? ClassOf(byte[] payload)
    {
        try
        {
            using var json = JsonDocument.Parse(payload, new JsonDocumentOptions { MaxDepth = MaxDepth });
            if (json.RootElement.ValueKind != JsonValueKind.Object || !json.RootElement.TryGetProperty("$type", out var type)) return "";
            // The assembly follows the first comma after the type arguments.
            var name = type.ToString();
            return name.IndexOf(',', name.LastIndexOf(']') + 1) is >= 0 and var comma ? name[..comma] : name;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
