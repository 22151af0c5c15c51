using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>Copies and records the <see cref="WrittenObjects"/> of one pass of a writer.</summary>
/// <param name="earlier">The objects that can be copied, or null.</param>
/// <param name="records">Whether this pass records its own objects.</param>
sealed class WrittenJsonCopier(WrittenObjects? earlier, bool records) : IDisposable
{
    /// <summary>Most changes keep the order, so an object is only looked for among this many entries after the last one that was found.</summary>
    const int Lookahead = 8;

    /// <summary>Shorter objects get no entry, so the entries grow no faster than the JSON, which the memory limits count.</summary>
    const int ShortestBytes = 32;

    PooledList<WrittenObject> _entries;
    int _next;

    /// <summary>Gets or sets the progress of the pass, to which it returns after a part that is not plain.</summary>
    public (int Found, int Recorded) Progress
    {
        get => (_next, _entries.Count);
        set
        {
            _next = value.Found;
            _entries.Truncate(value.Recorded);
        }
    }

    /// <summary>Returns the recorded objects of the pass, or null if there are none.</summary>
    public WrittenObjects? Complete(JsonSerializerOptions options, byte[] json, object? root = null) =>
        _entries.Count == 0 ? null : new(options, json, _entries.Keep()) { Root = root };

    public void Dispose() => _entries.Release();

    /// <summary>Copies the JSON of an equal object that was written at least as deeply, so that it has passed the same checks.</summary>
    public bool TryCopy(GraphWriter writer, object value, Plan plan)
    {
        if (FindEqual(value, plan, writer.Depth) is not { } entry) return false;
        writer.Json.WriteRawValue(earlier!.Json.AsSpan(entry.Start, entry.Length), skipInputValidation: true);
        Record(writer, value, plan, start: writer.Position - entry.Length);
        return true;
    }

    /// <summary>Returns the entry of an equal object that has at least some depth, or null. No entry is returned twice.</summary>
    public WrittenObject? FindEqual(object value, Plan plan, int depth)
    {
        var entries = earlier?.Entries ?? [];
        for (var i = _next; i < entries.Length && i < _next + Lookahead; i++)
        {
            ref readonly var entry = ref entries[i];
            if (entry.Depth < depth || !plan.WritesLike(value, entry)) continue;
            _next = i + 1;
            return entry;
        }

        return null;
    }

    /// <summary>Records the object that was just written, unless it contains a recorded one.</summary>
    public void Record(GraphWriter writer, object value, Plan plan, int start)
    {
        var length = writer.Position - start;
        if (!records || length is < ShortestBytes or > WrittenObject.MaxLength || writer.Depth > WrittenObject.MaxDepth) return;
        if (_entries.Items is [.., var last] && last.Start > start) return;
        _entries.Add(new WrittenObject(plan.Mark(value), writer.Depth, start, length));
    }
}
