using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// Holds the log's state for each group, and tracks which votes are missing from the vote copy. Each write is applied and encoded in a single step,
/// so that memory and disk cannot disagree.
/// </summary>
sealed class LogGroups(VoteCopy votes) : IDisposable
{
    readonly SortedDictionary<GroupId, GroupTail> _tails = [];
    readonly SortedSet<GroupId> _changedVotes = [];

    /// <summary>Gets all groups, ordered by id.</summary>
    public SortedDictionary<GroupId, GroupTail>.ValueCollection All => _tails.Values;

    /// <summary>Gets a value that indicates whether an old segment may no longer be needed.</summary>
    public bool MayRelease { get; private set; }

    /// <summary>Gets an upper bound for the encoded size of the table of all groups.</summary>
    public long TableBound
    {
        get
        {
            long sum = 0;
            foreach (var tail in _tails.Values) sum += BatchEncoder.TableBound(tail);
            return sum;
        }
    }

    /// <inheritdoc cref="VoteCopy.Digest"/>
    public ulong VotesDigest => votes.Digest;

    public GroupTail this[GroupId group] => _tails[group];

    /// <summary>Takes ownership of the groups that recovery has read.</summary>
    public void Adopt(IEnumerable<GroupTail> recovered)
    {
        foreach (var tail in recovered) _tails.Add(tail.Group, tail);
    }

    /// <summary>Returns an upper bound for the encoded size of a write.</summary>
    public long BoundOf(LogWrite write)
    {
        var bound = BatchEncoder.SizeBound(write);
        if ((write.Forgotten ?? write.SnapshotLost) is { } reason && _tails.TryGetValue(write.Group, out var tail))
            bound += BatchEncoder.TableBound(tail) + Encoding.UTF8.GetMaxByteCount(reason.Length);
        return bound;
    }

    /// <summary>Applies a write and encodes it into a batch of the given segment.</summary>
    public void Take(LogWrite write, BatchEncoder batch, ulong segment)
    {
        if (write.Delete)
        {
            Invariant.Check(_tails.Remove(write.Group), $"group {write.Group} is deleted but not in the log");
            batch.Delete(write.Group);
            _changedVotes.Add(write.Group);
            MayRelease = true;
            return;
        }

        if (write.Forgotten is not null)
        {
            Forget(write, new Suspicion(write.Forgotten, IsForgotten: true), batch);
            return;
        }

        if (write.SnapshotLost is not null)
        {
            Forget(write, new Suspicion(write.SnapshotLost), batch);
            return;
        }

        if (!_tails.TryGetValue(write.Group, out var tail)) tail = Create(write, batch);
        if (write.Trusted && tail.Suspicion is not null) Trust(tail, batch);
        if (write.Suspected is { } suspicion) batch.Suspicion(tail.Group, tail.Suspicion = suspicion);
        if (write.HardState is { } state) TakeHardState(tail, state, batch);
        if (write.Snapshot is { } snapshot) TakeSnapshot(tail, snapshot, batch);
        TakeEntries(tail, write.Entries, batch, segment);
    }

    /// <summary>Resets the log of a group whose snapshot is unreadable, and marks the replica as suspect.</summary>
    public GroupTail LoseSnapshot(GroupId group, Suspicion suspicion)
    {
        var tail = _tails[group];
        tail.LoseSnapshot(suspicion);
        tail.HardState = tail.HardState with { Commit = 0 };
        return tail;
    }

    /// <summary>Records a forced recovery, in which an operator gives a group a new configuration in a new term.</summary>
    public void Force(GroupTail tail, in HardState state, string note)
    {
        tail.ForcedRecovery = note;
        tail.Suspicion = null;
        tail.HardState = state;
        _changedVotes.Add(tail.Group);
    }

    /// <summary>Records that the live entries of some groups were rewritten into a new segment.</summary>
    public void MoveTo(ulong segment, List<GroupTail> moved)
    {
        foreach (var tail in moved) tail.MoveTo(segment);
        MayRelease = true;
    }

    /// <summary>
    /// Returns the oldest segment that any group needs, or the last segment if none is needed. The caller releases the earlier segments.
    /// </summary>
    public ulong ReleaseUpTo(ulong last)
    {
        MayRelease = false;
        var needed = last;
        foreach (var tail in _tails.Values)
        {
            if (tail.OldestSegment is { } oldest && oldest < needed) needed = oldest;
        }

        return needed;
    }

    /// <summary>Reserves space for new groups in the vote copy.</summary>
    public void ReserveVotes(int newGroups) => votes.Reserve(newGroups);

    /// <summary>
    /// Updates the vote copy with the terms and votes that are durable in the log. Skips a group whose term was lost, because a later recovery must
    /// not trust its term and vote either.
    /// </summary>
    public void CopyVotes()
    {
        foreach (var group in _changedVotes)
        {
            if (!_tails.TryGetValue(group, out var tail)) votes.Remove(group);
            else if (tail.Suspicion is not { TermIsLost: true }) votes.Write(group, tail.HardState.Term, tail.HardState.Vote, tail.Config);
        }

        _changedVotes.Clear();
        votes.Sync();
    }

    /// <summary>Rewrites the whole vote copy after recovery.</summary>
    public void CopyAllVotes()
    {
        votes.WriteAgain();
        _changedVotes.UnionWith(_tails.Keys);
        _changedVotes.UnionWith(votes.Groups);
        CopyVotes();
    }

    public void Dispose() => votes.Dispose();

    GroupTail Create(LogWrite write, BatchEncoder batch)
    {
        Invariant.Check(write.Config is not null, $"the first write of group {write.Group} has no configuration");
        var tail = new GroupTail(write.Group, write.Config);
        _tails.Add(write.Group, tail);
        _changedVotes.Add(write.Group);
        batch.Create(write.Group, write.Config);
        return tail;
    }

    static void Trust(GroupTail tail, BatchEncoder batch)
    {
        Invariant.Check(!tail.Suspicion!.TermIsLost, $"group {tail.Group} is trusted although its term is lost");
        tail.Suspicion = null;
        batch.Suspicion(tail.Group, suspicion: null);
    }

    void TakeHardState(GroupTail tail, in HardState state, BatchEncoder batch)
    {
        CheckHardState(tail, state);
        if ((state.Term, state.Vote) != (tail.HardState.Term, tail.HardState.Vote)) _changedVotes.Add(tail.Group);
        tail.HardState = state;
        batch.HardState(tail.Group, state);
    }

    void TakeSnapshot(GroupTail tail, SnapshotMeta snapshot, BatchEncoder batch)
    {
        Invariant.Check(
            tail.Snapshot is null || snapshot.Index >= tail.Snapshot.Index,
            $"group {tail.Group}: snapshot {snapshot.Index} is older than {tail.Snapshot?.Index}");
        var replacesLog = !tail.Contains(snapshot.Index, snapshot.Term);
        tail.Cover(snapshot, replacesLog);
        batch.Snapshot(tail.Group, snapshot, replacesLog);
        MayRelease = true;
    }

    void TakeEntries(GroupTail tail, IReadOnlyList<Entry> entries, BatchEncoder batch, ulong segment)
    {
        for (var i = 0; i < entries.Count; i++)
        {
            var entry = entries[i];
            if (i == 0)
            {
                Invariant.Check(
                    entry.Index > (tail.Snapshot?.Index ?? 0),
                    $"group {tail.Group}: entry {entry.Index} is below its snapshot {tail.Snapshot?.Index}");
                if (entry.Index <= tail.Last) MayRelease = true;
            }
            else
            {
                Invariant.Check(entry.Index == tail.Last + 1, $"group {tail.Group}: entry {entry.Index} after {tail.Last} in one write");
            }

            Invariant.Check(tail.TryAppend(entry, segment), $"group {tail.Group}: entry {entry.Index} leaves a gap after {tail.Last}");
            batch.Entry(tail.Group, entry);
        }
    }

    /// <summary>Resets a group as if it had just been created on this node, but keeps its term and vote and marks it as suspect.</summary>
    void Forget(LogWrite write, Suspicion suspicion, BatchEncoder batch)
    {
        Invariant.Check(_tails.TryGetValue(write.Group, out var tail), $"group {write.Group} is forgotten but not in the log");
        var state = (write.HardState ?? tail!.HardState) with { Commit = 0 };
        CheckHardState(tail!, state);
        tail!.HardState = state;
        tail.LoseSnapshot(suspicion);
        batch.Delete(write.Group);
        batch.Table(tail);
        _changedVotes.Add(write.Group);
        MayRelease = true;
    }

    static void CheckHardState(GroupTail tail, in HardState next)
    {
        var current = tail.HardState;
        Invariant.Check(next.Term >= current.Term, $"group {tail.Group}: term decreases from {current.Term} to {next.Term}");
        Invariant.Check(
            next.Term > current.Term || current.Vote.IsNone || current.Vote == next.Vote,
            $"group {tail.Group}: the vote of term {next.Term} changes from {current.Vote} to {next.Vote}");
    }
}
