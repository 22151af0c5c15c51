using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Grains.Hosting;

/// <summary>The member information that the identity table needs.</summary>
/// <param name="Uid">The uid of the member's data directory.</param>
/// <param name="Incarnation">The incarnation of the member's process.</param>
/// <param name="Authority">The host:port of the member's cluster endpoint.</param>
/// <param name="State">The member's state as the reader of the member table sees it, including Unreachable.</param>
sealed record IdentityMember(NodeUid Uid, ulong Incarnation, string Authority, MemberState State)
{
    /// <summary>Gets a value that indicates whether the member can be called. A leaving node still responds until it is gone.</summary>
    public bool IsReachable => State is MemberState.Joining or MemberState.Up or MemberState.Leaving;
}

/// <summary>
/// Caches the locations of identities on this node. The class is pure: time is an input, in monotonic milliseconds, and the actor shell collects the
/// events. The cache is not authoritative. When the target rejects a stale epoch, the entry is removed.
/// Invariants: an entry's epoch never decreases, and every entry refers to a member that is reachable in the latest membership.
/// </summary>
/// <param name="capacity">The maximum number of entries. Beyond it, the least recently used entry is evicted.</param>
/// <param name="timeToLiveMs">How long an entry is trusted after it was learned, in milliseconds.</param>
sealed class IdentityTable(int capacity = IdentityTable.DefaultCapacity, long timeToLiveMs = IdentityTable.DefaultTimeToLiveMs)
{
    public const int DefaultCapacity = 1024;
    public const long DefaultTimeToLiveMs = 300_000;

    /// <summary>The maximum number of quarantined authorities, and of events that are buffered until the shell collects them.</summary>
    public const int MaxQuarantined = 1024;

    readonly Dictionary<(string Kind, string Identity), LinkedListNode<Entry>> _entries = [];
    readonly LinkedList<Entry> _recent = []; // Most recently used first.
    readonly Dictionary<string, (long UntilMs, string Reason)> _quarantine = new(StringComparer.Ordinal);
    Dictionary<string, IdentityMember> _members = new(StringComparer.Ordinal);
    readonly Queue<IdentityEvent> _events = [];

    public int Count => _entries.Count;

    /// <summary>Gets the version of the latest membership that the table has seen.</summary>
    public ulong MembershipVersion { get; private set; }

    /// <summary>Returns and clears the events since the last call, oldest first.</summary>
    public IReadOnlyList<IdentityEvent> TakeEvents()
    {
        IdentityEvent[] events = [.. _events];
        _events.Clear();
        return events;
    }

    /// <summary>
    /// Applies a membership, unless it is older than the latest one seen. Entries are removed if their member left, became Unreachable or has a new
    /// incarnation. All other entries stay.
    /// </summary>
    /// <returns>Whether the membership was applied.</returns>
    public bool Update(ulong version, IEnumerable<IdentityMember> members, long nowMs)
    {
        if (version < MembershipVersion) return false;
        MembershipVersion = version;
        var now = new Dictionary<string, IdentityMember>(StringComparer.Ordinal);
        foreach (var member in members)
        {
            // If two members share an address, prefer the reachable one, and then the newer incarnation.
            if (!now.TryGetValue(member.Authority, out var other) || Rank(member).CompareTo(Rank(other)) > 0) now[member.Authority] = member;
        }

        _members = now;
        for (var node = _recent.First; node is not null;)
        {
            var next = node.Next;
            if (InvalidationReason(node.Value) is { } reason) Drop(node, IdentityEventKind.Invalidated, reason, nowMs);
            node = next;
        }

        return true;

        static (bool, ulong) Rank(IdentityMember m) => (m.IsReachable, m.Incarnation);
    }

    /// <summary>Caches the result of a lookup, unless a newer epoch is already known.</summary>
    /// <returns>Whether the table now holds the result.</returns>
    public bool Learn(string kind, string identity, ActorPath path, Epoch epoch, long nowMs)
    {
        if (!_members.TryGetValue(path.Authority, out var member) || !member.IsReachable) return false;
        var eventKind = IdentityEventKind.Learned;
        if (_entries.TryGetValue((kind, identity), out var known))
        {
            if (epoch < known.Value.Epoch) return false;
            if (known.Value.Path == path)
            {
                known.Value.LearnedMs = nowMs;
                Use(known);
                return true;
            }

            eventKind = IdentityEventKind.Moved;
            Unlink(known);
        }

        while (_entries.Count >= capacity) Drop(_recent.Last!, IdentityEventKind.Evicted, $"more than {capacity} entries", nowMs);
        var entry = new Entry(kind, identity, path, epoch, member.Uid, member.Incarnation) { LearnedMs = nowMs };
        _entries[(kind, identity)] = _recent.AddFirst(entry);
        Publish(eventKind, entry.Subject, path, $"epoch {epoch}", nowMs);
        return true;
    }

    /// <summary>
    /// Resolves the location of an identity. If the result is <c>NotFound</c>, look the identity up at its partition's leader and call
    /// <see cref="Learn"/>.
    /// </summary>
    public ResolveResult Resolve(string kind, string identity, long nowMs)
    {
        if (GrainAddress.CheckKind(kind) is { } invalid) return Result(ResolveStatus.InvalidFormat, invalid);
        if (identity.Length == 0) return Result(ResolveStatus.InvalidFormat, "identity is empty");
        if (!_entries.TryGetValue((kind, identity), out var known))
            return Result(ResolveStatus.NotFound, $"{kind}/{identity} is not cached on this node");
        if (nowMs - known.Value.LearnedMs >= timeToLiveMs)
        {
            Drop(known, IdentityEventKind.Evicted, $"older than {timeToLiveMs} ms", nowMs);
            return Result(ResolveStatus.NotFound, $"the cache entry of {kind}/{identity} has expired");
        }

        Use(known);
        return At(known.Value.Path, known.Value.Epoch, nowMs);
    }

    /// <summary>Resolves a PID in its text form, <c>{host}:{port}/{id}</c>, and reports whether messages may be sent to it.</summary>
    public ResolveResult ResolvePid(string text, long nowMs)
    {
        if (!ActorPath.TryParse(text, out var path, out var error)) return Result(ResolveStatus.InvalidFormat, error);
        var epoch = GrainAddress.TryParse(path.Id, out var grain, out _) ? grain.Epoch : Epoch.None;
        return At(path, epoch, nowMs);
    }

    /// <summary>Records that the target rejected an epoch, and removes the entry if it has that epoch or an older one.</summary>
    /// <returns>Whether an entry was removed.</returns>
    public bool Refuse(string kind, string identity, Epoch refused, long nowMs)
    {
        if (!_entries.TryGetValue((kind, identity), out var known) || known.Value.Epoch > refused) return false;
        Drop(known, IdentityEventKind.Refused, $"epoch {refused} was rejected", nowMs);
        return true;
    }

    /// <summary>Quarantines an authority, so that nothing resolves to it until the given time.</summary>
    public void Quarantine(string authority, long untilMs, string reason, long nowMs)
    {
        // Keep the set bounded. When it is full, lift the quarantine that would expire first.
        if (!_quarantine.ContainsKey(authority) && _quarantine.Count >= MaxQuarantined)
            Lift(_quarantine.MinBy(q => (q.Value.UntilMs, q.Key)).Key, "too many authorities in quarantine", nowMs);
        _quarantine[authority] = (untilMs, reason);
        Publish(IdentityEventKind.Quarantined, authority, null, reason, nowMs);
    }

    /// <summary>Ends a quarantine manually. If there is none, the method does nothing.</summary>
    /// <returns>Whether the authority was quarantined.</returns>
    public bool Lift(string authority, string reason, long nowMs)
    {
        if (!_quarantine.Remove(authority)) return false;
        Publish(IdentityEventKind.QuarantineEnded, authority, null, reason, nowMs);
        return true;
    }

    ResolveResult At(ActorPath path, Epoch epoch, long nowMs)
    {
        if (_quarantine.TryGetValue(path.Authority, out var quarantine))
        {
            if (nowMs < quarantine.UntilMs) return Result(ResolveStatus.Quarantined, $"{path.Authority} is in quarantine: {quarantine.Reason}");
            Lift(path.Authority, "the quarantine expired", nowMs);
        }

        if (!_members.TryGetValue(path.Authority, out var member))
            return Result(ResolveStatus.Unreachable, $"no member has the address {path.Authority}");
        return member.IsReachable
            ? new ResolveResult(ResolveStatus.Ready, path, epoch, "", MembershipVersion)
            : Result(ResolveStatus.Unreachable, $"node {member.Uid} at {path.Authority} is {member.State}");
    }

    string? InvalidationReason(Entry entry)
    {
        if (!_members.TryGetValue(entry.Path.Authority, out var member)) return $"node {entry.Node} left";
        if (member.Uid != entry.Node) return $"node {entry.Node} is no longer at {entry.Path.Authority}";
        if (member.Incarnation != entry.Incarnation)
            return $"node {entry.Node} has incarnation {member.Incarnation}, but the entry has incarnation {entry.Incarnation}";
        return member.IsReachable ? null : $"node {entry.Node} is {member.State}";
    }

    void Use(LinkedListNode<Entry> node)
    {
        _recent.Remove(node);
        _recent.AddFirst(node);
    }

    void Drop(LinkedListNode<Entry> node, IdentityEventKind kind, string reason, long nowMs)
    {
        Unlink(node);
        Publish(kind, node.Value.Subject, node.Value.Path, reason, nowMs);
    }

    void Unlink(LinkedListNode<Entry> node)
    {
        _recent.Remove(node);
        _entries.Remove((node.Value.Kind, node.Value.Identity));
    }

    void Publish(IdentityEventKind kind, string subject, ActorPath? path, string reason, long nowMs)
    {
        if (_events.Count >= MaxQuarantined) _events.Dequeue();
        _events.Enqueue(new IdentityEvent(kind, subject, path, reason, nowMs));
    }

    ResolveResult Result(ResolveStatus status, string reason) => new(status, null, Epoch.None, reason, MembershipVersion);

    sealed class Entry(string kind, string identity, ActorPath path, Epoch epoch, NodeUid node, ulong incarnation)
    {
        public string Kind => kind;

        public string Identity => identity;

        public ActorPath Path => path;

        public Epoch Epoch => epoch;

        public NodeUid Node => node;

        public ulong Incarnation => incarnation;

        public string Subject => $"{kind}/{identity}";

        public long LearnedMs { get; set; }
    }
}
