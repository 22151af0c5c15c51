using System.Runtime.InteropServices;

namespace ActorCluster.Serialization;

/// <summary>Copies and records the <see cref="WrittenObjects"/> of one pass of a writer.</summary>
/// <param name="earlier">The objects that can be copied, or null.</param>
/// <param name="records">Whether this pass records its own objects.</param>
sealed class WrittenJsonCopier(WrittenObjects? earlier, bool records)
{
    /// <summary>Most changes keep the order, so an object is only looked for among this many entries after the last one that was found.</summary>
    const int Lookahead = 8;

    /// <summary>The size of an entry. Shorter objects get none, so the entries grow no faster than the JSON, which the memory limits count.</summary>
    const int ShortestBytes = 32;

    int _next;

    /// <summary>Gets the recorded objects, or null if there are none.</summary>
    public List<WrittenObject>? Entries { get; private set; }

    /// <summary>Copies the JSON of an equal object that was written at least as deeply, so that it has passed the same checks.</summary>
    public bool TryCopy(GraphWriter writer, object value, Plan plan)
    {
        if (FindEqual(value, plan, writer.Json.CurrentDepth) is not { } entry) return false;
        writer.Json.WriteRawValue(earlier!.Json.AsSpan(entry.Start, entry.Length), skipInputValidation: true);
        Record(writer, value, plan, start: writer.Position - entry.Length);
        return true;
    }

    /// <summary>Returns the entry of an equal object that has at least some depth, or null. No entry is returned twice.</summary>
    public WrittenObject? FindEqual(object value, Plan plan, int depth)
    {
        var entries = CollectionsMarshal.AsSpan(earlier?.Entries);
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
        if (!records || writer.Position - start < ShortestBytes || Entries?[^1].Start > start) return;
        Entries ??= new(1 + (earlier?.Entries.Count ?? 0));
        Entries.Add(new WrittenObject(value, plan, writer.Json.CurrentDepth, start, writer.Position - start));
    }
}
