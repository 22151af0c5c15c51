using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Backup;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>A partition's state, or its changes, captured for a continuous backup. It can be written once, on any thread.</summary>
sealed class CapturedLayer : IStateSnapshot, IDisposable
{
    readonly List<IRowView> _views = [];
    readonly IEnumerable<ChangedKey>? _changes;
    ILookup<ArchiveSection, object>? _bySection;

    /// <param name="machine">The state machine, on its own thread.</param>
    /// <param name="parts">Its parts, in the order of their sections.</param>
    /// <param name="changes">The keys of an increment, or null for a base.</param>
    public CapturedLayer(PartitionStateMachine machine, IEnumerable<IArchivedPart> parts, IEnumerable<ChangedKey>? changes)
    {
        (AppliedIndex, Range, _changes) = (machine.AppliedIndex, machine.Place.Range, changes);
        Records = parts.Aggregate(KeyRecords.Capture(machine, this), (records, part) => records.Concat(part.CaptureRecords(this)));
    }

    public ulong AppliedIndex { get; }

    public HashRange Range { get; }

    public bool IsBase => _changes is null;

    public IEnumerable<ArchiveRecord> Records { get; }

    /// <summary>Captures a view that is released with this layer.</summary>
    public IRowReader View(IRowStore rows)
    {
        _views.Add(rows.Capture());
        return _views[^1];
    }

    /// <summary>Returns the changed keys of a section of an increment, in order and without duplicates.</summary>
    public IEnumerable<T> Changed<T>(ArchiveSection section, IComparer<T> order)
    {
        _bySection ??= _changes!.ToLookup(change => change.Section, change => change.Key);
        var keys = _bySection[section].Cast<T>().ToArray();
        Array.Sort(keys, order);
        for (var i = 0; i < keys.Length; i++)
            if (i == 0 || order.Compare(keys[i - 1], keys[i]) != 0) yield return keys[i];
    }

    /// <summary>Returns the records of a section that has one for each row.</summary>
    /// <param name="section">The section.</param>
    /// <param name="rows">The view in which changed keys are looked up.</param>
    /// <param name="all">All rows of the section, which only a base reads.</param>
    /// <param name="valueOf">Returns the value of a row's record, or null if the row is not part of the state.</param>
    public IEnumerable<ArchiveRecord> RecordsOf(ArchiveSection section, IRowReader rows, IEnumerable<Row> all, Func<Row, IMessage?> valueOf) => IsBase
        ? all.Select(row => ArchiveRecord.Of(section, row.Key, valueOf(row))).Where(record => record.Value is not null)
        : Changed(section, ArchiveRecord.KeyOrder)
            .Select(key => ArchiveRecord.Of(section, key, rows.TryGet(key, out var value) ? valueOf(new Row(key, value)) : null));

    public void WriteTo(Stream output)
    {
        using (this)
        {
            var encoder = new LayerEncoder();
            foreach (var record in Records)
                if (encoder.Add(record) is { Length: > 0 } block) output.Write(block);
            output.Write(encoder.Complete());
        }
    }

    public void Dispose() => _views.ForEach(view => view.Dispose());
}
