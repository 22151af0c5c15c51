using System.Collections.Concurrent;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>Limits on a partition's sessions. They are replicated rules that must be the same on every replica, so they are constants.</summary>
static class SessionLimits
{
    /// <summary>The maximum number of sessions in a partition. Opening another one ends the session that has been idle longest.</summary>
    public const int MaxSessions = KeyspaceLimits.SessionsPerPartition;

    /// <summary>
    /// The maximum size of one session's stored replies, in bytes. Beyond it, new requests are rejected until older ones are acknowledged.
    /// </summary>
    public const long MaxReplyBytesPerSession = KeyspaceLimits.ReplyBytesPerSession;

    /// <summary>The maximum size of a partition's stored replies, in bytes. Beyond it, the sessions that have been idle longest are ended.</summary>
    public const long MaxReplyBytes = KeyspaceLimits.ReplyBytesPerPartition;
}

/// <summary>Specifies how to handle a command that has a session.</summary>
enum SessionVerdict
{
    /// <summary>The command is new. Execute it, then <see cref="SessionTable.Store"/> its reply.</summary>
    Execute,

    /// <summary>The command is a duplicate. Return the stored reply.</summary>
    Repeat,

    /// <summary>The command is rejected. The reply gives the reason.</summary>
    Refused,
}

/// <summary>
/// The sessions of a partition (guarantee G4; Raft thesis, section 6.3). A command with a session and a sequence number takes effect once, however
/// often and in whatever order its duplicates are applied. A session is opened by a log entry, whose index is its ID; an unknown ID is rejected and
/// never treated as a new session. Deterministic: time comes from the entries.
/// </summary>
sealed class SessionTable
{
    const string UnknownSession = "is unknown here: it ended, or was never opened";

    /// <summary>The maximum number of sequence numbers between a session's lowest pending one and its newest.</summary>
    public const ulong Window = KeyspaceLimits.SessionWindow;

    /// <summary>
    /// The window size for a channel. It is larger because a channel stores no replies, so messages that one grain cannot accept do not block other
    /// messages while they are retried.
    /// </summary>
    public const ulong ChannelWindow = KeyspaceLimits.ChannelWindow;

    /// <summary>The first ID for channels that a partition opens after it was split.</summary>
    const ulong FirstChannelId = 1UL << 63;

    static readonly CommandReply Taken = new();

    // Only the state machine changes it, but the leader looks up the session of each call from the call's own thread.
    readonly ConcurrentDictionary<ulong, Place> _sessions = new(concurrencyLevel: 1, capacity: 1);

    // Channels are not in the ring, because they end neither when idle nor for lack of capacity. Each sending partition has at most one.
    readonly SortedDictionary<uint, Place> _channels = [];
    ulong _edit = 1;

    // The ring of sessions, longest idle first. The order is replicated state (the cap ends the first session), so snapshots preserve it.
    readonly Place _ring = Place.NewRing();

    public int Count => _sessions.Count;

    /// <summary>
    /// Whether channel sessions open on first use. A channel connects ranges of the first map, and a range may have been split into several
    /// partitions, all of which must use the same session for it. A session that was open during the split was copied; a later one derives its ID
    /// from the channel number and opens wherever it is used.
    /// </summary>
    internal bool OpensChannels { get; set; }

    /// <summary>Returns the ID of a channel session that opens on first use.</summary>
    internal static ulong IdOf(uint channel) => FirstChannelId | channel;

    /// <summary>Returns whether a session ID belongs to a channel, which only nodes may use.</summary>
    public static bool IsChannel(ulong id) => id >= FirstChannelId;

    /// <summary>Size of all kept replies, in bytes.</summary>
    public long ReplyBytes { get; private set; }

    /// <summary>Returns a session, or null if it was never opened or has ended. Any thread may call this method.</summary>
    public Session? Find(ulong id) => _sessions.TryGetValue(id, out var place) ? place.Session : null;

    /// <summary>The session of a channel, or null.</summary>
    /// <param name="channel">As in <c>OpenSession.channel</c>.</param>
    public Session? FindChannel(uint channel) => _channels.TryGetValue(channel, out var place) ? place.Session : null;

    /// <summary>Opens a session; ends the longest idle one when there are too many.</summary>
    /// <returns>The session ID. For a channel that already has a session, that session's ID.</returns>
    public ulong Open(ulong id, OpenSession request, ulong timeMs) => Open(id, request, timeMs, Principals.None);

    /// <summary>Opens a session that belongs to a caller.</summary>
    internal ulong Open(ulong id, OpenSession request, ulong timeMs, ulong principal)
    {
        if (FindChannel(request.Channel) is { } known) return known.Id;
        var place = new Place(new Session(id, request.Owner, request.Label, request.Channel, timeMs, _edit));
        if (request.Channel == 0)
        {
            place.Session.Principal = principal;
            while (_sessions.Count - _channels.Count >= SessionLimits.MaxSessions) End(_ring.Next);
        }

        Add(place);
        return id;
    }

    /// <summary>Decides how to handle a committed command that has a session, and drops the replies that the command acknowledges.</summary>
    public SessionVerdict Begin(SessionRef reference, ulong requestHash, ulong timeMs, out CommandReply? reply)
    {
        if (MayOpen(reference)) Open(reference.SessionId, new OpenSession { Channel = (uint)reference.SessionId, Label = "outbox" }, timeMs);
        if (_sessions.TryGetValue(reference.SessionId, out var place) && place.Session.Admits(reference.Principal))
        {
            var session = Touch(place, timeMs);
            if (session is { Channel: 0, Principal: Principals.None }) session.Principal = reference.Principal;
            ForgetBelow(session, reference.LowestPending);
        }

        return Look(reference, requestHash, out reply);
    }

    /// <summary>
    /// Returns what <see cref="Begin"/> would decide now, without modifying the state. Used before proposing, for a grain turn that would fail or
    /// change nothing because its first attempt already took effect.
    /// </summary>
    public SessionVerdict Look(SessionRef reference, ulong requestHash, out CommandReply? reply)
    {
        var sequence = reference.Sequence;
        reply = null;
        if (MayOpen(reference)) return SessionVerdict.Execute;
        // The session of another caller is indistinguishable from one that does not exist.
        if (Find(reference.SessionId) is not { } session || !session.Admits(reference.Principal))
        {
            reply = Expired($"session {reference.SessionId} {UnknownSession}");
        }
        else if (sequence < session.LowestPending)
        {
            reply = Expired($"session {session.Id} has already discarded sequence {sequence} (lowest pending is {session.LowestPending})");
        }
        else if (session.TryGet(sequence, out var stored, out var hash))
        {
            if (hash == requestHash)
            {
                reply = stored;
                return SessionVerdict.Repeat;
            }

            reply = Refused(ErrorCode.Conflict, $"session {session.Id} used sequence {sequence} for another request");
        }
        else if (sequence - Math.Max(session.LowestPending, reference.LowestPending) is var ahead && ahead >= session.Window)
        {
            reply = Refused(
                ErrorCode.Overloaded,
                $"session {session.Id}: sequence {sequence} is {ahead} above the lowest pending one; {session.Window - 1} are allowed");
        }
        else if (session.StoredBytes >= SessionLimits.MaxReplyBytesPerSession)
        {
            reply = Refused(
                ErrorCode.Overloaded,
                $"session {session.Id} keeps {session.StoredBytes} bytes of unacknowledged replies; "
                    + $"at most {SessionLimits.MaxReplyBytesPerSession} are allowed");
        }

        return reply is null ? SessionVerdict.Execute : SessionVerdict.Refused;
    }

    bool MayOpen(SessionRef reference) => reference.Principal is Principals.None or Principals.Node && OpensChannels
        && IsChannel(reference.SessionId) && !_sessions.ContainsKey(reference.SessionId) && FindChannel((uint)reference.SessionId) is null;

    /// <summary>Stores the reply to a command that <see cref="Begin"/> admitted in this entry.</summary>
    public void Store(SessionRef reference, CommandReply reply, ulong requestHash)
    {
        // The command may have ended its own session (an ExpireSessions sent in a session), leaving nothing to store.
        if (Find(reference.SessionId) is not { } session) return;
        if (session.Channel > 0)
        {
            session.Store(reference.Sequence, Taken, requestHash);
            return;
        }

        var before = session.StoredBytes;
        session.Store(reference.Sequence, reply, requestHash);
        ReplyBytes += session.StoredBytes - before;
        while (ReplyBytes > SessionLimits.MaxReplyBytes && _ring.Next.Session.Id != session.Id) End(_ring.Next);
    }

    /// <summary>Stores or replaces a reply, unless the session no longer accepts a retry of the request.</summary>
    internal void Replace(SessionRef reference, CommandReply reply, ulong requestHash, ulong timeMs)
    {
        Begin(reference, requestHash, timeMs, out _);
        if (Find(reference.SessionId) is not { Channel: 0 } session || !session.Admits(reference.Principal)) return;
        if (reference.Sequence < session.LowestPending || reference.Sequence - session.LowestPending >= session.Window) return;
        var before = session.StoredBytes;
        session.Remove(reference.Sequence);
        ReplyBytes += session.StoredBytes - before;
        Store(reference, reply, requestHash);
    }

    /// <summary>Replaces the stored replies for which a function returns another one. The order of the sessions stays.</summary>
    internal void ReplaceReplies(Func<CommandReply, CommandReply?> replace)
    {
        for (var place = _ring.Next; place != _ring; place = place.Next)
        {
            foreach (var (sequence, reply, hash) in place.Session.StoredReplies == 0 ? [] : place.Session.Replies.ToArray())
            {
                if (replace(reply) is not { } replacement) continue;
                var session = place.Session = place.Session.Edit == _edit ? place.Session : place.Session.Copy(_edit);
                ReplyBytes -= session.StoredBytes;
                session.Remove(sequence);
                session.Store(sequence, replacement, hash);
                ReplyBytes += session.StoredBytes;
            }
        }
    }

    /// <summary>Ends those of the listed sessions that have been idle for as long as the entry specifies.</summary>
    public void Expire(ExpireSessions request, ulong timeMs)
    {
        foreach (var id in request.SessionIds)
        {
            if (_sessions.TryGetValue(id, out var place) && place.Session.Channel == 0 && timeMs - place.Session.LastActiveMs >= request.IdleMs)
                End(place);
        }
    }

    /// <summary>Gets the last activity time of the longest idle session, or null if there are no sessions.</summary>
    public ulong? IdleSinceMs => _ring.Next == _ring ? null : _ring.Next.Session.LastActiveMs;

    /// <summary>
    /// Returns up to <c>atMost</c> sessions, longest idle first, that have been idle for <c>idleMs</c> and were last active before <c>beforeMs</c>,
    /// which a <c>SessionWatch</c> provides.
    /// </summary>
    public IReadOnlyList<ulong> IdleFor(ulong idleMs, ulong timeMs, int atMost, ulong beforeMs = ulong.MaxValue)
    {
        var idle = new List<ulong>();
        for (var place = _ring.Next; place != _ring && idle.Count < atMost; place = place.Next)
        {
            if (timeMs < place.Session.LastActiveMs || timeMs - place.Session.LastActiveMs < idleMs || place.Session.LastActiveMs >= beforeMs) break;
            idle.Add(place.Session.Id);
        }

        return idle;
    }

    /// <summary>
    /// Captures all sessions: channels, then the others, longest idle first. A captured session is copied before it is modified again.
    /// </summary>
    internal Session[] Capture()
    {
        var sessions = new Session[_sessions.Count];
        var i = 0;
        foreach (var (_, place) in _channels) sessions[i++] = place.Session;
        for (var place = _ring.Next; place != _ring; place = place.Next) sessions[i++] = place.Session;
        _edit++;
        return sessions;
    }

    /// <summary>Adds a session from a snapshot, as the most recently active one.</summary>
    internal void Restore(SessionState state)
    {
        var place = new Place(Session.Restore(state, _edit));
        if (state.SessionId == 0 || _sessions.ContainsKey(state.SessionId) || FindChannel(state.Channel) is not null)
            throw new InvalidDataException($"session ID {state.SessionId} is 0 or a duplicate");
        Add(place);
        ReplyBytes += place.Session.StoredBytes;
    }

    /// <summary>Dates the activity that lies in the future to now. The order of the sessions stays.</summary>
    internal void SetTimeBack(ulong nowMs)
    {
        foreach (var place in _sessions.Values.Where(place => place.Session.LastActiveMs > nowMs))
        {
            if (place.Session.Edit != _edit) place.Session = place.Session.Copy(_edit);
            place.Session.LastActiveMs = nowMs;
        }
    }

    void Add(Place place)
    {
        _sessions[place.Session.Id] = place;
        if (place.Session.Channel > 0) _channels.Add(place.Session.Channel, place);
        else place.InsertBefore(_ring);
    }

    Session Touch(Place place, ulong timeMs)
    {
        if (place.Session.Edit != _edit) place.Session = place.Session.Copy(_edit);
        place.Session.LastActiveMs = timeMs;
        if (place.Session.Channel > 0) return place.Session;
        place.Unlink();
        place.InsertBefore(_ring);
        return place.Session;
    }

    void ForgetBelow(Session session, ulong lowestPending)
    {
        var before = session.StoredBytes;
        session.Forget(lowestPending);
        ReplyBytes += session.StoredBytes - before;
    }

    void End(Place place)
    {
        place.Unlink();
        ReplyBytes -= place.Session.StoredBytes;
        _sessions.TryRemove(place.Session.Id, out _);
    }

    /// <summary>Returns whether a request was rejected because its whole session is gone, and not only its sequence number.</summary>
    internal static bool IsUnknownSession(Failure? failure) =>
        failure?.Code == ErrorCode.SessionExpired && failure.Message.EndsWith(UnknownSession, StringComparison.Ordinal);

    // Once a session has ended, it is unknown whether an earlier attempt took effect.
    static CommandReply Expired(string message) => new() { Failure = Failures.Unknown(ErrorCode.SessionExpired, message) };

    static CommandReply Refused(ErrorCode code, string message) => new() { Failure = Failures.NotExecuted(code, message) };

    sealed class Place
    {
        Place _previous;

        public Place(Session session)
        {
            Session = session;
            Next = _previous = this;
        }

        public Session Session { get; set; }

        public Place Next { get; private set; }

        public static Place NewRing() => new(null!);

        public void InsertBefore(Place place)
        {
            Next = place;
            _previous = place._previous;
            place._previous.Next = this;
            place._previous = this;
        }

        public void Unlink()
        {
            _previous.Next = Next;
            Next._previous = _previous;
            Next = _previous = this;
        }
    }
}
