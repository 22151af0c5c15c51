using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Gives an activation the durable collections that the leader on another node holds. Collections have a synchronous API, so a row that is not
/// cached blocks its turn for a round trip, as a read from disk does.
/// </summary>
/// <param name="activation">The activation.</param>
/// <param name="budget">Limits the cached rows.</param>
/// <param name="time">The node's clock.</param>
/// <param name="read">Reads rows from the leader, and throws if that fails.</param>
sealed class RemoteCollections(Activation activation, ILiveStateBudget? budget, TimeProvider time, Func<ReadCollectionRows, PlacedReply> read)
{
    readonly CommittedCollections _committed = new();

    /// <summary>The newest version, or null while the grain has no collections, as most have.</summary>
    RemoteRows? _rows;

    /// <summary>Returns the basis of the activation's first turn.</summary>
    /// <param name="header">The grain's committed header, or empty if it has no collections.</param>
    public CollectionBasis Open(ByteString header)
    {
        if (header.IsEmpty) return _committed.Empty;
        Publish(RowsOf(header));
        return new CollectionBasis(_committed, activation.Kind, activation.Identity, header);
    }

    /// <summary>Makes later turns read the version that a committed turn has left. Only the actor calls this method.</summary>
    public void Committed(TurnEffects effects)
    {
        if (effects is { Rows.Count: > 0, DeleteState: false }) Publish((_rows ?? RowsOf(ByteString.Empty)).After(effects));
    }

    RemoteRows RowsOf(ByteString header)
    {
        var prefix = CollectionKeys.PrefixOf(GrainStatePart.KeyOf(activation.Kind, activation.Identity));
        var rows = new RemoteRows(prefix, new RowCache(header, budget), time, read);
        if (header.IsEmpty) rows.MarkEmpty();
        return rows;
    }

    void Publish(RemoteRows rows)
    {
        _rows = rows;
        _committed.Publish(new CommittedCollections.Publication(rows, HashRange.All));
    }
}
