using System.Buffers.Binary;
using ActorCluster.Keyspace.Leases;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>Builds the archive records of a partition's clocks, channels, leases and keys.</summary>
static class KeyRecords
{
    public static IEnumerable<ArchiveRecord> Capture(PartitionStateMachine machine, CapturedLayer layer)
    {
        var header = new PartitionSnapshot { AppliedIndex = machine.AppliedIndex, ClockMs = machine.ClockMs, Place = machine.Place.Save() };
        var keys = machine.Store.Rows is { } rows ? new KeyView(layer.View(rows)) : machine.Store.Capture();
        var leases = machine.Leases.Store.Capture();
        return Header(header, machine.Sessions.Capture())
            .Concat(Entries(layer, ArchiveSection.Leases, leases, (id, entry) => new() { Leases = { LeaseTable.StateOf(id, entry) } }))
            .Concat(Entries(layer, ArchiveSection.Keys, keys, (key, entry) =>
                layer.Range.Contains(key) ? new() { Items = { PartitionSnapshots.ItemOf(key, entry) } } : null))
            .Concat(Leased(layer, machine.Leased.Capture()));
    }

    /// <summary>Returns a string that identifies a leased key and sorts as its pair does. A NUL in the lease is escaped.</summary>
    public static string NameOf(LeasePair pair) => $"{pair.Lease.Replace("\0", "\0\u0001", StringComparison.Ordinal)}\0\0{pair.Key}";

    static LeasePair PairOf(string name)
    {
        var parts = name.Split("\0\0", 2);
        return new LeasePair(parts[0].Replace("\0\u0001", "\0", StringComparison.Ordinal), parts[1]);
    }

    /// <summary>A restore needs only the sessions of channels, to know which pending messages have taken effect.</summary>
    static IEnumerable<ArchiveRecord> Header(PartitionSnapshot header, Session[] sessions)
    {
        yield return ArchiveRecord.Replacing(ArchiveSection.Header, header);
        var key = new byte[sizeof(int)];
        foreach (var (position, session) in sessions.Where(session => session.Channel > 0).Index())
        {
            BinaryPrimitives.WriteInt32BigEndian(key, position);
            var state = new SessionState { SessionId = session.Id, Channel = session.Channel, LowestPending = session.LowestPending };
            state.Replies.Add(session.Save().Replies);
            yield return ArchiveRecord.Of(ArchiveSection.Header, key, new PartitionSnapshot { Sessions = { state } });
        }
    }

    static IEnumerable<ArchiveRecord> Entries(
        CapturedLayer layer, ArchiveSection section, KeyView view, Func<string, KvEntry, PartitionSnapshot?> valueOf) => layer.IsBase
        ? view.Entries().Select(e => ArchiveRecord.Of(section, KeyRows.Of(e.Key), valueOf(e.Key, e.Value))).Where(record => record.Value is not null)
        : layer.Changed<string>(section, StringComparer.Ordinal)
            .Select(key => ArchiveRecord.Of(section, KeyRows.Of(key), view.Find(key) is { } entry ? valueOf(key, entry) : null));

    static IEnumerable<ArchiveRecord> Leased(CapturedLayer layer, LeasedView view)
    {
        foreach (var pair in layer.IsBase ? view.All() : layer.Changed<string>(ArchiveSection.LeasedKeys, StringComparer.Ordinal).Select(PairOf))
        {
            var value = view.Contains(pair) ? new PartitionSnapshot { LeasedKeys = { new LeasedKey { Lease = pair.Lease, Key = pair.Key } } } : null;
            yield return ArchiveRecord.Of(ArchiveSection.LeasedKeys, KeyRows.Of(NameOf(pair)), value);
        }
    }
}
