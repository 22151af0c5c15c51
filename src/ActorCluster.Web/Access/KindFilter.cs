using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorCluster.Links.Access;

namespace ActorCluster.Web.Access;

/// <summary>Removes the other kinds from the reports that any token may read, if the token is limited to kinds.</summary>
static partial class KindFilter
{
    /// <summary>Filters the JSON list of kinds and their methods.</summary>
    public static ReadOnlyMemory<byte> Description(ReadOnlyMemory<byte> json, Caller? caller)
    {
        if (caller?.Limits?.Kinds is not { Count: > 0 } visible) return json;
        var description = JsonNode.Parse(json.Span)!;
        description["kinds"]?.AsArray().RemoveAll(kind => !visible.Contains((string)kind!["kind"]!));
        description["plainKinds"]?.AsArray().RemoveAll(kind => !visible.Contains((string)kind!));
        return JsonSerializer.SerializeToUtf8Bytes(description);
    }

    /// <summary>Filters metrics in the Prometheus text format.</summary>
    public static string Metrics(string text, Caller? caller) => caller?.Limits?.Kinds is { Count: > 0 } visible
        ? string.Join('\n', text.Split('\n').Where(line => KindLabel().Matches(line).All(label => visible.Contains(label.Groups["kind"].Value))))
        : text;

    /// <summary>Matches the label of ActorCluster's metrics and that of Proto.Cluster's.</summary>
    [GeneratedRegex("[{,](?:cluster)?kind=\"(?<kind>[^\"]*)\"", RegexOptions.None, matchTimeoutMilliseconds: -1)]
    private static partial Regex KindLabel();
}
