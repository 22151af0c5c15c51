using System.Collections.Immutable;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Membership;

/// <summary>The result of applying a delta or a snapshot of the committed view.</summary>
enum DeltaStatus
{
    /// <summary>The table advanced to the delta's view.</summary>
    Applied,

    /// <summary>The table was already at the delta's view.</summary>
    Duplicate,

    /// <summary>The delta is older than the table, which is unchanged.</summary>
    Stale,

    /// <summary>There is a gap between the table's view and the start of the delta. The caller should request the missing range.</summary>
    Missing,

    /// <summary>The delta belongs to another cluster.</summary>
    ForeignCluster,
}

/// <summary>
/// One node's knowledge of all members, in two layers (see docs/internals/membership.md). The committed view is ordered by view number and only moves
/// forward, through contiguous deltas or a handshake snapshot. Observations are kept per subject and merge by taking the maximum. The state that a
/// reader sees is computed from both layers. Unreachable is an observation about an Up or Leaving member, which the member clears by refuting it.
/// Removed is only ever committed. Invariant: the view number and every observation only increase.
/// </summary>
sealed partial class MemberTable(NodeUid self)
{
    /// <summary>
    /// The maximum number of ranges into which observations are hashed for the gossip digest. Like every smaller range count, it is a power of two.
    /// </summary>
    public const int Ranges = 128;

    /// <summary>
    /// The maximum number of subjects kept for <see cref="DrainChanged"/>. Changes that are dropped spread through range comparison.
    /// </summary>
    const int MaxChanged = 64;

    readonly SortedDictionary<ulong, MemberRecord> _records = [];
    readonly ObservationRanges _observations = new();
    readonly Dictionary<ulong, Member> _members = [];
    readonly SortedSet<ulong> _unsettled = [];
    readonly List<ulong> _changed = [];
    readonly EventBacklog _events = new();
    readonly HashSet<ulong> _unsorted = [];
    ImmutableSortedDictionary<NodeUid, Member> _sorted = ImmutableSortedDictionary<NodeUid, Member>.Empty;
    CommittedView _committed = new();
    readonly Dictionary<ulong, ulong> _recordHashes = [];
    ulong _recordsHash;
    MembershipSnapshot? _snapshot;

    public NodeUid Self => self;

    /// <summary>Gets the id of the node's cluster, or an empty string while it belongs to none.</summary>
    public string ClusterId { get; private set; } = "";

    /// <summary>Gets the number of the last committed decision known to this node.</summary>
    public ulong View => _committed.View;

    /// <summary>Gets the committed layer, which a joining node also receives in the handshake. It must not be modified.</summary>
    public CommittedView Committed => _committed;

    /// <summary>Gets a snapshot of the whole table for readers.</summary>
    public MembershipSnapshot Snapshot => _snapshot ??= new MembershipSnapshot(
        self, ClusterId, _committed.View, Sorted,
        [.. _committed.CoordinatorVoters.Select(v => new NodeUid(v))],
        _committed.Partitions,
        _committed.Capability,
        _committed.Removal)
    {
        Access = _committed.Access,
        Archive = _committed.Archive,
        IsClosed = _committed.IsClosed,
        Applications = _committed.Applications,
    };

    public IEnumerable<Member> Members => Sorted.Values;

    public Member? Find(NodeUid uid) => _members.GetValueOrDefault(uid.Value);

    /// <summary>Gets the members that are Joining, Leaving or Unreachable, and so still await a decision.</summary>
    public IReadOnlyCollection<ulong> Unsettled => _unsettled;

    /// <summary>Returns and clears the events since the last call.</summary>
    public IReadOnlyList<MembershipEvent> DrainEvents() => _events.Drain();

    // --- The committed layer

    /// <summary>Assigns the node to a cluster whose views have yet to arrive. Views from any other cluster are rejected from now on.</summary>
    public void BelongTo(string clusterId)
    {
        if (ClusterId.Length > 0 && !string.Equals(ClusterId, clusterId, StringComparison.Ordinal))
            throw new InvalidOperationException($"the node belongs to cluster '{ClusterId}', not to '{clusterId}'");
        ClusterId = clusterId;
        _snapshot = null;
    }

    /// <summary>Applies the changed records of a range of views. Nothing changes unless the result is Applied.</summary>
    public DeltaStatus ApplyDelta(ViewDelta delta)
    {
        if (!AcceptsCluster(delta.ClusterId)) return DeltaStatus.ForeignCluster;
        if (delta.ToView == View) return DeltaStatus.Duplicate;
        if (delta.ToView < View)
        {
            _events.Add(new StaleDeltaRefused(View, delta.FromView, delta.ToView));
            return DeltaStatus.Stale;
        }

        if (delta.FromView > View)
        {
            _events.Add(new MissingRange(View, delta.FromView, delta.ToView));
            return DeltaStatus.Missing;
        }

        if (delta.Full) KeepOnly(delta.Members);
        var changed = Take(delta.Members.Where(record => delta.Full || record.View > View));
        Install(changed, delta.CoordinatorVoters, new CommittedView
        {
            ClusterId = delta.ClusterId,
            View = delta.ToView,
            Partitions = delta.Partitions ?? _committed.Partitions,
            PartitionsView = delta.Partitions is null ? _committed.PartitionsView : delta.PartitionsView,
            Access = delta.AccessView > 0 || delta.Full ? delta.Access : _committed.Access,
            AccessView = delta.AccessView > 0 || delta.Full ? delta.AccessView : _committed.AccessView,
            PrunedView = delta.PrunedView,
            Capability = delta.Capability,
            Removal = delta.Removal,
            Archive = delta.Archive,
            IsClosed = delta.IsClosed,
            Applications = delta.ApplicationsView > 0 || delta.Full ? delta.Applications : _committed.Applications,
            ApplicationsView = delta.ApplicationsView > 0 || delta.Full ? delta.ApplicationsView : _committed.ApplicationsView,
        });
        return DeltaStatus.Applied;
    }

    /// <summary>Applies a full committed view from a handshake or from this node's own coordinator replica.</summary>
    public DeltaStatus ApplySnapshot(CommittedView view)
    {
        if (!AcceptsCluster(view.ClusterId)) return DeltaStatus.ForeignCluster;
        if (view.View == View) return DeltaStatus.Duplicate;
        if (view.View < View) return DeltaStatus.Stale;

        KeepOnly(view.Members);
        var changed = Take(view.Members);
        Install(changed, view.CoordinatorVoters, new CommittedView
        {
            ClusterId = view.ClusterId,
            View = view.View,
            Partitions = view.Partitions,
            PartitionsView = view.PartitionsView,
            Access = view.Access,
            AccessView = view.AccessView,
            PrunedView = view.PrunedView,
            Capability = view.Capability,
            Removal = view.Removal,
            Archive = view.Archive,
            IsClosed = view.IsClosed,
            Applications = view.Applications,
            ApplicationsView = view.ApplicationsView,
        });
        return DeltaStatus.Applied;
    }

    /// <summary>Returns everything that changed after the given view.</summary>
    public ViewDelta DeltaSince(ulong fromView) => CommittedViews.DeltaSince(_committed, fromView);

    /// <summary>Gets the hash of the committed view.</summary>
    public ulong ViewHash { get; private set; }

    /// <summary>
    /// Compares a peer's hash for the same view number with the local hash. A mismatch is published as an event and changes nothing.
    /// </summary>
    public bool CheckViewHash(ulong view, ulong hash)
    {
        if (view != View || view == 0 || hash == ViewHash) return true;
        _events.Add(new ViewConflict(view, ViewHash, hash));
        return false;
    }

    // --- Observations

    /// <summary>Merges an observation. Returns false if nothing changed.</summary>
    public bool Merge(Observation observation)
    {
        // This is true of most gossiped observations.
        if (_observations.Find(observation.Subject) is { } known && Observations.Compare(observation, known) <= 0) return false;
        if (!_records.TryGetValue(observation.Subject, out var record) || record.State == MemberState.Removed) return false;
        if (observation.Incarnation < record.Node.Incarnation) return false;

        if (observation.Subject == self.Value && _selfInfo is { } node && AnswerAboutSelf(observation, node) is { } answer)
            observation = answer;
        _observations.Set(observation);
        _changed.Remove(observation.Subject);
        if (_changed.Count == MaxChanged) _changed.RemoveAt(0);
        _changed.Add(observation.Subject);
        Touch(observation.Subject);
        return true;
    }

    /// <summary>
    /// Returns whether another member's observation confirms a local suspicion. It must come from that member's own probes and must not predate the
    /// subject's last refutation.
    /// </summary>
    public bool Confirms(Observation other) =>
        other.Reachability != Reachability.Reachable && other.Observer != other.Subject && other.Observer != self.Value
        && Find(new NodeUid(other.Subject)) is { Suspected: true } && _observations.Find(other.Subject) is { } known
        && (other.Incarnation, other.Counter).CompareTo((known.Incarnation, known.Counter)) >= 0;

    /// <summary>
    /// Records this node's observation of another member. It is ignored if a newer incarnation of the subject is known, or if the subject is unknown
    /// or Removed. Severity only increases, because only the subject itself can announce its recovery.
    /// </summary>
    public bool Observe(NodeUid subject, ulong incarnation, Reachability reachability, string evidence)
    {
        if (Find(subject) is not { } member || member.Incarnation > incarnation) return false;
        var known = _observations.Find(subject.Value);
        var counter = known is not null && known.Incarnation == incarnation ? known.Counter : 0;
        if (known is not null && known.Incarnation == incarnation && known.Reachability >= reachability) return false;
        return Merge(new Observation
        {
            Subject = subject.Value,
            Incarnation = incarnation,
            Counter = counter,
            Reachability = reachability,
            Observer = self.Value,
            Evidence = evidence.Length <= Observations.MaxEvidence ? evidence : evidence[..Observations.MaxEvidence],
            Node = member.Node,
        });
    }

    public Observation? ObservationOf(NodeUid subject) => _observations.Find(subject.Value);

    /// <summary>Returns the subjects whose observations changed since the last call, most recent last, up to <see cref="MaxChanged"/>.</summary>
    public IReadOnlyList<ulong> DrainChanged()
    {
        if (_changed.Count == 0) return [];
        var drained = _changed.ToArray();
        _changed.Clear();
        return drained;
    }

    public static int RangeOf(ulong subject) => (int)(subject % Ranges);

    /// <summary>
    /// Returns the hash of the observations in one of the <see cref="Ranges"/> ranges of subjects, or 0 if the range is empty. It is the XOR of the
    /// observations' hashes, so it is updated incrementally, and the hash of a union of ranges can be derived from the ranges' hashes.
    /// </summary>
    public ulong RangeHash(int range) => _observations.HashOf(range);

    /// <summary>
    /// Returns the hashes for a digest of <paramref name="ranges"/> ranges, which must be a power of two up to <see cref="Ranges"/>. Range r holds
    /// the subjects whose uid modulo the range count is r.
    /// </summary>
    public ulong[] Digest(int ranges) => _observations.Hashes(ranges);

    /// <summary>
    /// Gets the digest, with as many 8-byte range hashes as this table needs. The same object is returned until an observation changes.
    /// </summary>
    public ByteString ObservationsDigest => _observations.Digest;

    /// <summary>
    /// Adds to a list the observations that a peer is missing in one range of a digest of <paramref name="ranges"/> ranges. These are the
    /// observations that the hash difference identifies or, failing that, the whole range.
    /// </summary>
    public void AddMissing(int range, int ranges, ulong difference, List<Observation> to) => _observations.AddMissing(range, ranges, difference, to);

    // --- Implementation

    /// <summary>Gets all members in the order that readers see. The collection is updated on demand.</summary>
    ImmutableSortedDictionary<NodeUid, Member> Sorted
    {
        get
        {
            if (_unsorted.Count == 0) return _sorted;
            var sorted = _sorted.ToBuilder();
            foreach (var uid in _unsorted)
            {
                if (_members.TryGetValue(uid, out var member)) sorted[member.Uid] = member;
                else sorted.Remove(new NodeUid(uid));
            }

            _unsorted.Clear();
            return _sorted = sorted.ToImmutable();
        }
    }

    bool AcceptsCluster(string clusterId)
    {
        if (clusterId.Length > 0 && (ClusterId.Length == 0 || string.Equals(ClusterId, clusterId, StringComparison.Ordinal))) return true;
        _events.Add(new ClusterMismatch(ClusterId, clusterId));
        return false;
    }

    /// <summary>Drops the records that a full view does not contain.</summary>
    void KeepOnly(IReadOnlyCollection<MemberRecord> records)
    {
        var kept = records.Select(r => r.Node.Uid).ToHashSet();
        foreach (var gone in _records.Keys.Where(uid => !kept.Contains(uid)).ToArray()) _records.Remove(gone);
    }

    /// <summary>Stores records and returns the uids of those that changed.</summary>
    List<ulong> Take(IEnumerable<MemberRecord> records)
    {
        var changed = new List<ulong>();
        foreach (var record in records)
        {
            if (_records.TryGetValue(record.Node.Uid, out var known) && known.Equals(record)) continue;
            _records[record.Node.Uid] = record;
            changed.Add(record.Node.Uid);
        }

        return changed;
    }

    /// <summary>Installs a newer view. Only the changed members are recomputed, because most decisions affect one of many members.</summary>
    /// <param name="changed">The members that the view changed.</param>
    /// <param name="voters">The coordinator group's voters.</param>
    /// <param name="committed">The rest of the view, without its members.</param>
    void Install(List<ulong> changed, IEnumerable<ulong> voters, CommittedView committed)
    {
        if (committed.PrunedView > _committed.PrunedView) CommittedViews.Prune(_records, committed.PrunedView);
        committed.CoordinatorVoters.Add(voters);
        var headHash = CommittedViews.HashOfHead(committed);
        committed.Members.Add(_records.Values);
        ClusterDecisions.AddTo(_events, _committed, committed);
        _committed = committed;
        ClusterId = committed.ClusterId;
        _snapshot = null;

        foreach (var uid in changed)
        {
            if (_observations.Find(uid) is not { } observation) continue;
            if (!_records.TryGetValue(uid, out var record) || record.State == MemberState.Removed
                || observation.Incarnation < record.Node.Incarnation)
                _observations.Remove(uid);
        }

        var joined = changed.Count(uid => _records.ContainsKey(uid) && !_members.ContainsKey(uid));
        if (_members.Count + joined > _records.Count)
        {
            foreach (var gone in _members.Keys.Where(uid => !_records.ContainsKey(uid)).ToArray())
            {
                _members.Remove(gone);
                _unsorted.Add(gone);
                _unsettled.Remove(gone);
                _observations.Remove(gone);
                if (_recordHashes.Remove(gone, out var hash)) _recordsHash ^= hash;
            }
        }

        foreach (var uid in changed)
        {
            if (!_records.TryGetValue(uid, out var record)) continue;
            var hash = CommittedViews.HashOf(record);
            _recordsHash ^= _recordHashes.GetValueOrDefault(uid) ^ hash;
            _recordHashes[uid] = hash;
        }

        ViewHash = headHash ^ _recordsHash;
        changed.Sort();
        foreach (var uid in changed) Touch(uid);
        AddSelfObservation();
    }

    /// <summary>Recomputes one member and raises events for what changed.</summary>
    void Touch(ulong uid)
    {
        _snapshot = null;
        if (!_records.TryGetValue(uid, out var record)) return;
        var isOwnWord = uid == self.Value && _selfInfo is not null && (ClaimAboutSelf is not null || _standstill.Length > 0);
        var observation = isOwnWord ? OwnWords() : _observations.Find(uid);
        var now = Compute(record, observation);
        if (isOwnWord && _standstill.Length > 0 && now.IsActive) now = now with { Evidence = _standstill };
        var before = Find(now.Uid);
        _members[uid] = now;
        _unsorted.Add(uid);
        if (now.State is MemberState.Joining or MemberState.Leaving or MemberState.Unreachable) _unsettled.Add(uid);
        else _unsettled.Remove(uid);

        if (before is not null && before.Incarnation < now.Incarnation && before.State != MemberState.Removed && now.State != MemberState.Removed)
            _events.Add(new MemberRestarted(now.Uid, now.Name, now.Address, before.Incarnation, now.Incarnation));
        if (before?.State != now.State)
        {
            _events.Add(new MemberStateChanged(now.Uid, now.Name, now.Address, before?.State ?? MemberState.Unspecified, now.State,
                now.Incarnation, now.View, before?.State == MemberState.Unreachable ? WhyBack(now, observation) : now.Evidence));
        }

        if (before is not null && before.Address != now.Address && MemberRules.FindOccupant(_members.Values, now) is { } conflict)
            _events.Add(conflict);
    }

    /// <summary>Returns the evidence for a member that is no longer Unreachable: its own refutation, unless a decision changed its state.</summary>
    static string WhyBack(Member now, Observation? observation) =>
        now.State != MemberState.Removed && observation is { Reachability: Reachability.Reachable, Evidence.Length: > 0 }
            ? observation.Evidence
            : now.Evidence;

    static Member Compute(MemberRecord record, Observation? observation)
    {
        var uid = new NodeUid(record.Node.Uid);
        if (observation is null || record.State == MemberState.Removed || observation.Incarnation < record.Node.Incarnation)
            return new Member(uid, record.Node, record.State, record.State, false, record.Node.Incarnation, record.View, record.Reason)
            {
                HasLeft = record.Left,
            };

        var isGone = observation.Reachability == Reachability.ObservedUnreachable && record.State is MemberState.Up or MemberState.Leaving;
        return new Member(
            uid,
            observation.Node ?? record.Node,
            isGone ? MemberState.Unreachable : record.State,
            record.State,
            observation.Reachability == Reachability.Suspected,
            observation.Incarnation, record.View, isGone ? observation.Evidence : record.Reason)
        {
            Process = observation.Node is { } process && !MemberRules.MayBeCopy(process, record.Node) ? process : record.Node,
        };
    }
}
