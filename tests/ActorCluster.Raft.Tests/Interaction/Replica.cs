using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Tests.Interaction;

/// <summary>One core with its disk and its state machine (the list of applied commands), which the test steps explicitly.</summary>
sealed class Replica
{
    readonly RaftConfig _config;
    readonly IRandomSource _random;
    readonly Queue<StorageWrite> _writes = new();
    readonly Queue<IReadOnlyList<Entry>> _applies = new();
    long _wallOffset;

    public Replica(RaftConfig config, GroupConfig members, IRandomSource random)
    {
        _config = config;
        _random = random;
        Disk = new FakeDisk(config.Group, members);
        ClockMicros = (long)Uid * 1_000_000;
        Core = Start();
    }

    public FakeDisk Disk { get; }
    public RaftNode Core { get; private set; }
    public bool Up { get; private set; } = true;
    public List<string> State { get; private set; } = [];
    public int WritesUnderWay => _writes.Count;
    public int AppliesWaiting => _applies.Count;

    /// <summary>Gets the finished reads that are waiting for their index to be applied.</summary>
    public List<FinishedRead> Reads { get; } = [];

    public ulong Uid => _config.Self.Value;

    /// <summary>
    /// Gets the node's clock in microseconds. It keeps running while the process is down, and each node's clock has a different offset.
    /// </summary>
    public long ClockMicros { get; private set; }

    /// <summary>Advances this node's clock.</summary>
    public void Advance(long micros)
    {
        ClockMicros += micros;
        Core.Now = ClockMicros;
        Core.SetWallClock(ClockMicros + _wallOffset);
    }

    /// <summary>Moves only this node's wall clock, as a suspend or a correction does.</summary>
    public void MoveWallClock(long micros)
    {
        _wallOffset += micros;
        Advance(0);
    }

    /// <summary>Delivers a tick and advances the clock by the same duration.</summary>
    public void Tick()
    {
        Advance(_config.TickMicros);
        Core.Tick();
    }

    RaftNode Start()
    {
        var recovered = Disk.Recover();
        State = [.. Disk.SnapshotState];
        return new RaftNode(_config, recovered, recovered.Snapshot?.Index ?? 0, _random) { Now = ClockMicros };
    }

    /// <summary>Takes a Ready, keeps its storage and apply work for later, and returns it.</summary>
    public Ready TakeReady()
    {
        var ready = Core.TakeReady();
        if (ready.Write is { } write) _writes.Enqueue(write);
        if (ready.SnapshotToInstall is not null) _applies.Clear(); // older than the snapshot (faults E9)
        if (ready.Committed.Count > 0) _applies.Enqueue([.. ready.Committed]);
        Reads.AddRange(ready.Reads);
        return ready;
    }

    /// <summary>Installs the content of a snapshot that is durable and that the core has accepted.</summary>
    public void Install(SnapshotMeta meta, IReadOnlyList<string> state)
    {
        Disk.Save(meta, state);
        State = [.. state];
        Core.Applied(meta.Index);
    }

    public StorageWrite? CompleteWrite()
    {
        if (!_writes.TryDequeue(out var write)) return null;
        Disk.Write(write.Log);
        Core.Durable(write);
        return write;
    }

    public IReadOnlyList<Entry> Apply()
    {
        if (!_applies.TryDequeue(out var entries)) return [];
        foreach (var entry in entries)
        {
            if (entry.Kind == EntryKind.Command) State.Add(entry.Payload.ToStringUtf8());
        }

        Core.Applied(entries[^1].Index);
        return entries;
    }

    public SnapshotMeta TakeSnapshot(ulong sizeBytes = 0)
    {
        var index = Core.AppliedIndex;
        var meta = new SnapshotMeta { Index = index, Term = Core.TermAt(index)!.Value, Config = Core.ConfigAt(index).Clone(), SizeBytes = sizeBytes };
        Disk.Save(meta, [.. State]);
        Disk.Mark(meta);
        Core.SnapshotTaken(meta);
        return meta;
    }

    /// <summary>Restarts the replica from a disk that holds entries of the given terms.</summary>
    public void Begin(IReadOnlyList<ulong> terms, ulong term)
    {
        Crash();
        Disk.Fill(terms, term);
        Restart();
    }

    /// <summary>Simulates a process crash, which loses everything that was not durable.</summary>
    public void Crash()
    {
        Up = false;
        _writes.Clear();
        _applies.Clear();
        Reads.Clear();
    }

    /// <summary>
    /// Deletes everything except the term and vote, and restarts the replica immediately, as if the group had removed it and added it again at the
    /// same moment.
    /// </summary>
    public void Forget()
    {
        var (term, vote) = (Core.Term, Core.Vote);
        Crash();
        Disk.Forget(term, vote);
        Restart();
    }

    public void Restart()
    {
        Core = Start();
        Up = true;
    }
}
