using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Publishes a replica's newest collection rows to the turns on its node, which read them on their own threads. All activations share one view, so an
/// idle grain keeps no old version of the partition alive. A replica on whose node no grain uses collections captures no views.
/// </summary>
sealed class CommittedCollections
{
    volatile Publication? _latest;
    volatile bool _hasReaders;

    public CommittedCollections() => Empty = new CollectionBasis(this);

    /// <summary>Gets the basis that all grains of the partition without collections share.</summary>
    public CollectionBasis Empty { get; }

    /// <summary>Gets the newest view, or null if no collection has changed since the first reader appeared.</summary>
    public Publication? Latest => _latest;

    /// <summary>Makes the replica publish all later changes. Any thread may call it.</summary>
    public void AddReader() => _hasReaders = true;

    /// <summary>Publishes the current rows. The applying thread calls it after every change to collections, before it reports the change.</summary>
    public void Publish(IRowStore rows, HashRange range)
    {
        // Turns may still read the previous view, so it is left to the garbage collector.
        if (_hasReaders) _latest = new Publication(rows.Capture(), range);
    }

    /// <summary>Publishes rows that another node holds.</summary>
    public void Publish(Publication rows) => _latest = rows;

    /// <summary>Returns the basis of a new activation. Only the applying thread calls it.</summary>
    public CollectionBasis Open(IRowStore rows, HashRange range, string kind, string identity)
    {
        var prefix = CollectionKeys.PrefixOf(GrainStatePart.KeyOf(kind, identity));
        if (!rows.TryGet(CollectionKeys.Stored(prefix, CollectionKeys.Header), out var header)) return Empty;
        AddReader();
        if (_latest is null) Publish(rows, range);
        return new CollectionBasis(this, kind, identity, header);
    }

    /// <param name="Rows">The partition's rows.</param>
    /// <param name="Range">The partition's hash range. The rows of other grains may be incomplete.</param>
    public sealed record Publication(IRowReader Rows, HashRange Range);
}
