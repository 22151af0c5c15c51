using System.Text.Json;
using ActorCluster.Calls.Transfer;
using Google.Protobuf;

namespace ActorCluster.Cli.Rewinds;

/// <summary>Describes the first differences between current and earlier values, and counts the others.</summary>
sealed class Differences
{
    const int MaxLines = 20, MaxValueLength = 80;

    readonly List<string> _lines = [];
    long _omitted;

    public IReadOnlyList<string> Lines => _omitted == 0 ? _lines : [.. _lines, $"and {_omitted} more"];

    /// <summary>Compares two stored values, property by property if both are JSON. An absent value is null.</summary>
    public void Add(string path, ByteString? now, ByteString? earlier)
    {
        if (Equals(now, earlier)) return;
        var (current, former) = (Parse(now), Parse(earlier));
        if (current is not null && former is not null) Add(path, current, former);
        else Add(path, current?.GetRawText() ?? now?.ToBase64(), former?.GetRawText() ?? earlier?.ToBase64());
    }

    public void Add(string path, string? now, string? earlier)
    {
        if (now == earlier) return;
        if (_lines.Count == MaxLines) _omitted++;
        else _lines.Add($"{path}: {Shorten(now)} -> {Shorten(earlier)}");
    }

    void Add(string path, JsonElement? now, JsonElement? earlier)
    {
        var areContainers = now?.ValueKind == earlier?.ValueKind && now?.ValueKind is JsonValueKind.Object or JsonValueKind.Array;
        if (!areContainers)
        {
            Add(path, now?.GetRawText(), earlier?.GetRawText());
            return;
        }

        var current = ChildrenOf(now.GetValueOrDefault());
        var former = ChildrenOf(earlier.GetValueOrDefault());
        foreach (var step in current.Keys.Union(former.Keys)) Add(path + step, current.GetValueOrDefault(step), former.GetValueOrDefault(step));
    }

    static Dictionary<string, JsonElement?> ChildrenOf(JsonElement json) => json.ValueKind == JsonValueKind.Object
        ? json.EnumerateObject().ToDictionary(property => $".{property.Name}", property => (JsonElement?)property.Value)
        : json.EnumerateArray().Index().ToDictionary(item => $"[{item.Index}]", item => (JsonElement?)item.Item);

    static JsonElement? Parse(ByteString? bytes)
    {
        var text = UnsafeByteOperations.UnsafeWrap((bytes ?? ByteString.Empty).Memory.TrimEnd(" \t\r\n"u8));
        return JsonLineText.Fits(text) ? JsonElement.Parse(text.Span, JsonLineText.LineOptions) : null;
    }

    static string Shorten(string? text)
    {
        if (text is null) return "(none)";
        return text.Length <= MaxValueLength ? text : $"{string.Concat(text.EnumerateRunes().Take(MaxValueLength))}...";
    }
}
