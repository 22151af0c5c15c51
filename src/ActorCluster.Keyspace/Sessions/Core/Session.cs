using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

/// <summary>
/// One client's session in a partition, with the replies to the requests that the client may still retry. Invariant: every stored sequence number is
/// in [LowestPending, LowestPending + window).
/// </summary>
sealed class Session
{
    const int FirstCapacity = 4;

    Slot[] _slots;

    internal Session(ulong id, ulong owner, string label, uint channel, ulong lastActiveMs, ulong edit)
        : this(id, owner, label, channel, lastActiveMs, edit, new Slot[FirstCapacity])
    {
    }

    Session(ulong id, ulong owner, string label, uint channel, ulong lastActiveMs, ulong edit, Slot[] slots)
    {
        Channel = channel;
        Id = id;
        Owner = owner;
        Label = label;
        LastActiveMs = lastActiveMs;
        Edit = edit;
        _slots = slots;
    }

    /// <summary>Whether a split copied the session here, while its caller continues to use the original in the other half.</summary>
    internal bool IsCopy { get; private init; }

    /// <summary>Gets or sets the caller that the session belongs to. A session from before callers were bound goes to its next user.</summary>
    internal ulong Principal { get; set; }

    /// <summary>Returns whether a caller may use the session. Channels belong to the nodes.</summary>
    internal bool Admits(ulong principal) =>
        principal == Principals.None || (Channel > 0 ? principal == Principals.Node : Principal == Principals.None || Principal == principal);

    /// <summary>Derived from the version of the entry that opened it.</summary>
    public ulong Id { get; }

    public ulong Owner { get; }

    public string Label { get; }

    /// <summary>Gets the channel number. If it is not 0, the outbox of partition <c>Channel - 1</c> delivers through this session.</summary>
    public uint Channel { get; }

    /// <summary>Gets the maximum number of sequence numbers between the lowest pending one and the newest.</summary>
    public ulong Window => Channel == 0 ? SessionTable.Window : SessionTable.ChannelWindow;

    /// <summary>Gets the partition's Unix time, in milliseconds, at the session's last command.</summary>
    public ulong LastActiveMs { get; internal set; }

    /// <summary>Gets the lowest sequence number that the client may still retry.</summary>
    public ulong LowestPending { get; private set; } = 1;

    /// <summary>Gets the number of stored replies.</summary>
    public int StoredReplies { get; private set; }

    /// <summary>Gets the size of the stored replies, in bytes.</summary>
    public long StoredBytes { get; private set; }

    /// <summary>The copy-on-write edit number. A session with an older one belongs to a snapshot and never changes again.</summary>
    internal ulong Edit { get; }

    internal Session Copy(ulong edit) => new(Id, Owner, Label, Channel, LastActiveMs, edit, (Slot[])_slots.Clone())
    {
        LowestPending = LowestPending,
        StoredReplies = StoredReplies,
        StoredBytes = StoredBytes,
        IsCopy = IsCopy,
        Principal = Principal,
    };

    internal bool TryGet(ulong sequence, out CommandReply reply, out ulong requestHash)
    {
        ref readonly var slot = ref _slots[IndexOf(sequence)];
        reply = slot.Reply!;
        requestHash = slot.RequestHash;
        return slot.Sequence == sequence && slot.Reply is not null;
    }

    /// <summary>Drops the replies below a sequence number. The lowest pending number never decreases.</summary>
    internal void Forget(ulong lowestPending)
    {
        if (lowestPending <= LowestPending) return;
        if (lowestPending - LowestPending >= (ulong)_slots.Length)
        {
            for (var i = 0; i < _slots.Length; i++)
                if (_slots[i].Sequence < lowestPending) Clear(ref _slots[i]);
        }
        else
        {
            for (var sequence = LowestPending; sequence < lowestPending; sequence++) Clear(ref _slots[IndexOf(sequence)]);
        }

        LowestPending = lowestPending;
    }

    internal void Store(ulong sequence, CommandReply reply, ulong requestHash)
    {
        Invariant.Check(sequence >= LowestPending, $"session {Id} stores sequence {sequence} below lowest pending {LowestPending}");
        while (sequence - LowestPending >= (ulong)_slots.Length) Grow();
        ref var slot = ref _slots[IndexOf(sequence)];
        Invariant.Check(slot.Reply is null, $"session {Id} stores sequence {sequence} over sequence {slot.Sequence}");
        var bytes = reply.CalculateSize();
        slot = new Slot { Sequence = sequence, Reply = reply, RequestHash = requestHash, Bytes = bytes };
        StoredReplies++;
        StoredBytes += bytes;
    }

    /// <summary>Drops the reply of one sequence number, if it has one.</summary>
    internal void Remove(ulong sequence)
    {
        if (TryGet(sequence, out _, out _)) Clear(ref _slots[IndexOf(sequence)]);
    }

    /// <summary>Returns the stored replies, in no particular order.</summary>
    internal IEnumerable<(ulong Sequence, CommandReply Reply, ulong RequestHash)> Replies =>
        _slots.Where(slot => slot.Reply is not null).Select(slot => (slot.Sequence, slot.Reply!, slot.RequestHash));

    internal SessionState Save()
    {
        var state = new SessionState
        {
            SessionId = Id,
            Owner = Owner,
            Label = Label,
            Channel = Channel,
            LastActiveMs = LastActiveMs,
            LowestPending = LowestPending,
            Copied = IsCopy
        };
        state.Principal = Principal;
        // Slots are a ring: walked from the lowest sequence, the order depends on the state only, not on the ring's size.
        for (var i = 0; i < _slots.Length; i++)
        {
            var slot = _slots[IndexOf(LowestPending + (ulong)i)];
            if (slot.Reply is { } reply)
                state.Replies.Add(new StoredReply { Sequence = slot.Sequence, Reply = reply, RequestHash = slot.RequestHash });
        }

        return state;
    }

    internal static Session Restore(SessionState state, ulong edit)
    {
        var session = new Session(state.SessionId, state.Owner, state.Label, state.Channel, state.LastActiveMs, edit) { IsCopy = state.Copied };
        session.Principal = state.Principal;
        session.Forget(state.LowestPending);
        foreach (var stored in state.Replies)
        {
            if (stored.Sequence < session.LowestPending || stored.Sequence - session.LowestPending >= session.Window || stored.Reply is null)
                throw new InvalidDataException($"session {session.Id}: stored reply of sequence {stored.Sequence} is outside its window");
            if (session.TryGet(stored.Sequence, out _, out _))
                throw new InvalidDataException($"session {session.Id}: sequence {stored.Sequence} is stored twice");
            session.Store(stored.Sequence, stored.Reply, stored.RequestHash);
        }

        return session;
    }

    int IndexOf(ulong sequence) => (int)(sequence & (ulong)(_slots.Length - 1));

    void Clear(ref Slot slot)
    {
        if (slot.Reply is null) return;
        StoredReplies--;
        StoredBytes -= slot.Bytes;
        slot = default;
    }

    void Grow()
    {
        var old = _slots;
        _slots = new Slot[old.Length * 2];
        foreach (var slot in old)
            if (slot.Reply is not null) _slots[IndexOf(slot.Sequence)] = slot;
    }

    struct Slot
    {
        public ulong Sequence;
        public ulong RequestHash;
        public CommandReply? Reply;
        public int Bytes;
    }
}
