using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// The replies without a log entry that their callers may not have received yet. They take the place of the partition's session table.
/// Invariant: a retry of a call that has run gets its reply or a failure, and never runs again.
/// </summary>
sealed class RecentReplies
{
    /// <summary>The most memory that the replies of one activation take. The oldest ones are dropped beyond it.</summary>
    public const int MaxBytes = 256 * 1024;

    /// <summary>The most sessions that one activation tracks. The least recently used one is dropped beyond it.</summary>
    public const int MaxSessions = 256;

    const int BytesPerReply = 160;

    /// <summary>The sessions, with the most recently used one last.</summary>
    readonly List<Caller> _callers = new(1);
    int _bytes;

    /// <summary>The highest ID of a dropped session. A partition assigns rising IDs, so a newer session was never dropped.</summary>
    ulong _droppedSession;

    /// <summary>Gets how many replies it has received.</summary>
    public long Added { get; private set; }

    /// <summary>Returns the reply to an attempt of a call that must not run, or null.</summary>
    /// <param name="session">The call's session and sequence number.</param>
    /// <param name="hash">The hash of the request.</param>
    /// <param name="isRepeated">Whether the caller has sent an earlier attempt whose outcome it does not know.</param>
    public GrainReply? Find(SessionRef session, ulong hash, bool isRepeated)
    {
        if (IndexOf(session) is not (>= 0 and var index)) return isRepeated && session.SessionId <= _droppedSession ? Lost() : null;
        var caller = _callers[index];
        if (session.Sequence > caller.Highest && !isRepeated) return null;
        foreach (var entry in caller.Replies)
            if (entry.Sequence == session.Sequence) return entry.Hash == hash ? entry.Reply : Reused();
        return session.Sequence < caller.LowestPending || (isRepeated && session.Sequence <= caller.Dropped) ? Lost() : null;
    }

    /// <summary>Returns the reply to a call if it is still stored, or null.</summary>
    public GrainReply? FindStored(SessionRef session, ulong hash) => IndexOf(session) is >= 0 and var index
        ? _callers[index].Replies.FirstOrDefault(entry => entry.Sequence == session.Sequence && entry.Hash == hash).Reply
        : null;

    /// <summary>Stores the reply of a call that has run, and drops those that its caller has acknowledged.</summary>
    public void Add(SessionRef session, ulong hash, GrainReply reply)
    {
        Added++;
        var caller = Use(session);
        caller.LowestPending = Math.Max(caller.LowestPending, session.LowestPending);
        caller.Highest = Math.Max(caller.Highest, session.Sequence);
        while (caller.Replies.TryPeek(out var oldest) && oldest.Sequence < caller.LowestPending) DropOldest(caller);
        var bytes = BytesPerReply + reply.Message.Length + (reply.Failure?.CalculateSize() ?? 0);
        caller.Replies.Enqueue(new Entry(session.Sequence, hash, reply, bytes));
        _bytes += bytes;
        for (var i = 0; _bytes > MaxBytes; i++)
            while (_bytes > MaxBytes && _callers[i].Replies.Count > 0) DropOldest(_callers[i]);
    }

    int IndexOf(SessionRef session)
    {
        var index = _callers.Count - 1;
        while (index >= 0 && _callers[index].Key != (session.SessionId, session.Principal)) index--;
        return index;
    }

    Caller Use(SessionRef session)
    {
        var index = IndexOf(session);
        var caller = index >= 0 ? _callers[index] : new Caller((session.SessionId, session.Principal))
        {
            // Any call within the window of this one may have run before the session was dropped.
            Dropped = session.SessionId <= _droppedSession ? session.Sequence + Calls.SessionWindow.Largest : 0,
        };
        if (index >= 0) _callers.RemoveAt(index);
        _callers.Add(caller);
        if (_callers.Count <= MaxSessions) return caller;
        while (_callers[0].Replies.Count > 0) DropOldest(_callers[0]);
        _droppedSession = Math.Max(_droppedSession, _callers[0].Key.Id);
        _callers.RemoveAt(0);
        return caller;
    }

    void DropOldest(Caller caller)
    {
        var oldest = caller.Replies.Dequeue();
        _bytes -= oldest.Bytes;
        caller.Dropped = Math.Max(caller.Dropped, oldest.Sequence);
    }

    static GrainReply Lost() => new()
    {
        Failure = Failures.Unknown(
            ErrorCode.GrainFailed,
            $"the call may have run, but an in-memory grain keeps only {MaxBytes / 1024} KiB of replies, for {MaxSessions} callers"),
    };

    static GrainReply Reused() =>
        new() { Failure = Failures.NotExecuted(ErrorCode.InvalidArgument, "the sequence number was already used for another request") };

    readonly record struct Entry(ulong Sequence, ulong Hash, GrainReply Reply, int Bytes);

    sealed class Caller((ulong Id, ulong Principal) key)
    {
        public (ulong Id, ulong Principal) Key => key;

        public Queue<Entry> Replies { get; } = new(1);

        public ulong LowestPending { get; set; }

        /// <summary>The highest sequence number that has run.</summary>
        public ulong Highest { get; set; }

        /// <summary>The highest sequence number whose reply was dropped.</summary>
        public ulong Dropped { get; set; }
    }
}
