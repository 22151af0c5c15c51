using System.Collections.Immutable;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// The durable collections of a grain as a turn begins from them. Their contents never change. They are read as pending changes over the partition's
/// newest rows, which is correct while those rows contain some of these changes and no later ones. The header row shows which changes they contain.
/// Invariant: a basis is pinned to one view of the partition before a later change is proposed, so that its readers never see that change.
/// </summary>
sealed class CollectionBasis
{
    /// <summary>The basis of a grain that cannot read the rows of its partition.</summary>
    public static readonly CollectionBasis Unavailable = new(null);

    static readonly CollectionsHeader NoHeader = new();

    readonly CommittedCollections? _source;

    /// <summary>Null if the grain has no collections.</summary>
    readonly Owner? _owner;

    readonly ByteString _headerBytes = ByteString.Empty;
    ImmutableSortedSet<PendingRow> _pending = PendingRow.None;

    /// <summary>The sequence number up to which changes are known to be committed, and are no longer pending.</summary>
    ulong _committed;

    CollectionView? _pinned;

    /// <summary>Creates the basis of grains without collections.</summary>
    public CollectionBasis(CommittedCollections? source) => _source = source;

    /// <summary>Creates the basis of a new activation from the grain's committed header.</summary>
    public CollectionBasis(CommittedCollections source, string kind, string identity, ByteString header)
    {
        (_source, _headerBytes, Header) = (source, header, CollectionsHeader.Parser.ParseFrom(header));
        (_owner, _committed) = (new Owner(kind, identity, Header), Header.Sequence);
    }

    CollectionBasis(CollectionBasis before, Owner owner, CollectionsHeader header, ByteString headerBytes) =>
        (_source, _owner, Header, _headerBytes) = (before._source, owner, header, headerBytes);

    public bool IsAvailable => _source is not null;

    /// <summary>Gets the committed rows that this basis reads, and its serialized header, for an activation on another node.</summary>
    public (CommittedCollections? Rows, ByteString Header) Source => (_source, _headerBytes);

    /// <summary>Gets the grain's header. Callers must not change it.</summary>
    public CollectionsHeader Header { get; } = NoHeader;

    /// <summary>Gets whether <see cref="Open"/> succeeds.</summary>
    public bool CanOpen => TryOpen() is not null;

    /// <summary>Gets the number of changes that this basis holds in memory.</summary>
    public int PendingCount => _pending.Count;

    /// <summary>Returns the rows.</summary>
    /// <exception cref="InvalidOperationException">Another activation has changed the collections, or the grain has moved.</exception>
    public CollectionView Open() => TryOpen() ?? throw new InvalidOperationException(
        $"The collections of {_owner!.Kind}/{_owner.Identity} cannot be read, because this activation has been superseded.");

    /// <summary>Releases the pending changes that have been committed.</summary>
    public void Trim()
    {
        if (!_pending.IsEmpty) TryOpen();
    }

    /// <summary>Returns the basis after a turn's changes.</summary>
    /// <param name="grain">The grain.</param>
    /// <param name="began">The view from which the turn began.</param>
    /// <param name="ended">That view with the turn's changes.</param>
    /// <param name="header">The new header.</param>
    /// <param name="headerBytes">The serialized new header.</param>
    public CollectionBasis After(GrainAddress grain, CollectionView began, CollectionView ended, CollectionsHeader header, ByteString headerBytes)
    {
        _source!.AddReader();
        Pin(began);
        // A concurrent reader may have trimmed this basis further than the turn's view. Changes that stay pending for longer do no harm.
        return new CollectionBasis(this, _owner ?? new Owner(grain.Kind, grain.Identity, NoHeader), header, headerBytes)
        {
            _pending = ended.Pending,
            _committed = _committed,
        };
    }

    /// <summary>Returns the basis after the grain has deleted its state.</summary>
    public CollectionBasis AfterDeletion()
    {
        if (TryOpen() is { } view) Pin(view);
        return _source?.Empty ?? this;
    }

    /// <summary>Returns the basis of a read-only call within a running turn, which sees that turn's changes so far.</summary>
    public CollectionBasis FixedAt(GrainAddress grain, CollectionView view) =>
        new(this, _owner ?? new Owner(grain.Kind, grain.Identity, NoHeader), Header, _headerBytes) { _pinned = view };

    void Pin(CollectionView view)
    {
        if (_owner is null) return;
        lock (_owner.Gate) _pinned ??= view;
    }

    CollectionView? TryOpen()
    {
        if (_owner is null) return CollectionView.Empty;
        lock (_owner.Gate)
        {
            if (_pinned is not null) return _pinned;
            var latest = _source!.Latest;
            if (latest is not null && !latest.Range.Contains(_owner.Hash)) return null;
            var header = latest is null || !latest.Rows.TryGet(_owner.HeaderKey, out var bytes) ? NoHeader
                : bytes.Equals(_headerBytes) ? Header
                : CollectionsHeader.Parser.ParseFrom(bytes);
            var writer = header.Sequence == _owner.First.Sequence ? _owner.First.Epoch : Header.Epoch;
            if (header.Sequence < _committed || header.Sequence > Header.Sequence || !Equals(header.Epoch, writer)) return null;
            if (header.Sequence == Header.Sequence) _pending = PendingRow.None;
            else if (header.Sequence > _committed) _pending = PendingRow.None.Union(_pending.Where(row => row.Sequence > header.Sequence));
            _committed = header.Sequence;
            return new CollectionView(latest?.Rows, _owner.Prefix, _pending);
        }
    }

    /// <summary>The data that all bases of one activation share.</summary>
    sealed class Owner
    {
        public Owner(string kind, string identity, CollectionsHeader first)
        {
            (Kind, Identity, First, Hash) = (kind, identity, first, StableHash.Of(identity));
            Prefix = CollectionKeys.PrefixOf(GrainStatePart.KeyOf(kind, identity));
            HeaderKey = CollectionKeys.Stored(Prefix, CollectionKeys.Header);
        }

        public Lock Gate { get; } = new();

        public string Kind { get; }

        public string Identity { get; }

        public ulong Hash { get; }

        /// <summary>Gets the header that the activation found.</summary>
        public CollectionsHeader First { get; }

        public byte[] Prefix { get; }

        public byte[] HeaderKey { get; }
    }
}
