using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;
using ActorCluster.Simulation.Disk;

namespace ActorCluster.Simulation.Groups;

/// <summary>
/// A simulated node, which consists of a persistent disk and a process that starts and stops. The process has the real storage code on top of the
/// disk, a replica of every group, one log writer and a clock.
/// </summary>
sealed class SimNode
{
    const string DataDirectory = "/data";

    readonly GroupSimulation _simulation;
    readonly Dictionary<string, Xoshiro256> _randoms = new(StringComparer.Ordinal);
    readonly SortedDictionary<GroupId, SimReplica> _replicas = [];
    readonly Queue<Action> _deferred = new();

    /// <summary>The remains of replicas that their groups have removed. The next field holds the groups whose removal is not durable yet.</summary>
    readonly Dictionary<GroupId, RecoveredGroup> _forgotten = [];
    readonly HashSet<GroupId> _forgetting = [];
    readonly long _clockStart;
    NodeStorage? _storage;
    SimPeers? _peers;
    List<RaftMessage>? _stalledMessages;
    SimSupport? _support;
    SimLogWriter? _writer;
    bool _wasDamaged;

    /// <summary>Whether the groups have been created on the node's current disk.</summary>
    bool _hasGroups;
    int _life;
    ulong _readIds;

    public SimNode(GroupSimulation simulation, int index)
    {
        _simulation = simulation;
        Index = index;
        Uid = FirstUid;
        Disk = new SimDisk(RandomFor("disk")) { ShortReads = simulation.Options.ShortReads };
        var skew = simulation.Options.ClockSkew * (RandomFor("clock").Next(2001) - 1000) / 1000.0;
        TickMicros = (int)(simulation.Options.TickMicros * (1 + skew));
        _clockStart = 1 + RandomFor("clock").Next(int.MaxValue);
    }

    public int Index { get; }

    /// <summary>The node's uid for the lifetime of its disk. With an empty disk, it returns as a different node.</summary>
    public NodeUid Uid { get; private set; }

    /// <summary>The uid that the node had with its first disk.</summary>
    public NodeUid FirstUid => new((ulong)Index + 1);

    public SimDisk Disk { get; }

    public int TickMicros { get; }

    /// <summary>
    /// The node's own monotonic clock. It runs at the rate of the node's ticks when none is late, and keeps running while the node is paused or down.
    /// </summary>
    public long ClockMicros => _clockStart + ((long)((Int128)_simulation.World.NowMicros * _simulation.Options.TickMicros / TickMicros));

    /// <summary>The number of times that the process has ended.</summary>
    public int Life => _life;

    public bool IsUp => _storage is not null;

    public bool IsPaused { get; private set; }

    /// <summary>The current maximum duration of a write or a sync, which increases while the disk stalls.</summary>
    public int DiskMicros { get; set; }

    /// <summary>For an injected fault: each group's applied index, stored in a file separate from the state.</summary>
    public SortedDictionary<GroupId, ulong> AppliedApart { get; } = [];

    public SnapshotStore Snapshots => _storage!.Snapshots;

    /// <summary>Whether the disk is full, so that proposals are rejected.</summary>
    public bool IsShortOfSpace => _storage!.Log.IsShortOfSpace;

    /// <summary>Whether even the disk's reserve cannot take commands from a leader.</summary>
    public bool IsNearlyOutOfSpace => _storage!.Log.IsNearlyOutOfSpace;

    public SimSupport Support => _support!;

    public IEnumerable<SimReplica> Replicas => _replicas.Values;

    public SimReplica? Replica(GroupId group) => _replicas.GetValueOrDefault(group);

    /// <summary>Returns this node's random number generator for one concern. It continues across restarts.</summary>
    public Xoshiro256 RandomFor(string concern)
    {
        if (!_randoms.TryGetValue(concern, out var random))
            _randoms.Add(concern, random = _simulation.World.RandomFor($"node{Index}/{concern}"));
        return random;
    }

    public int Draw(string concern, int exclusiveMax) => RandomFor(concern).Next(Math.Max(1, exclusiveMax));

    /// <summary>
    /// Returns a new read id. Ids are never reused, even across restarts, because a late response to an earlier read must not confirm a later one.
    /// </summary>
    public ulong NextReadId() => ++_readIds;

    /// <summary>Starts the process, which opens the storage and recovers the replicas from it.</summary>
    public void Start()
    {
        if (IsUp) return;
        DiskMicros = _simulation.Options.DiskMicros;
        Guarded(() =>
        {
            var storage = NodeStorage.Open(Disk, DataDirectory, _simulation.Options.Log);
            if (!_hasGroups)
            {
                // A crash during this step leaves some of the groups or none.
                var missing = _simulation.FirstGroups.Where(g => _simulation.Begins(this, g) && storage.Groups.All(found => found.Group != g));
                storage.Log.Append([.. missing.Select(g => new LogWrite(g, default(HardState), [], Config: _simulation.FirstConfig(g)))]);
                storage.Log.Sync();
                _hasGroups = true;
                storage.Dispose();
                storage = NodeStorage.Open(Disk, DataDirectory, _simulation.Options.Log);
            }

            _storage = storage;
            _writer = new SimLogWriter(this, _simulation, storage.Log);
            _support = new SimSupport(this, _simulation);
            if (_simulation.Options.SleepAfterTicks > 0) _peers = new SimPeers(this, _simulation);
            _simulation.Trace("started groups life", this, default, (ulong)storage.Groups.Count, (ulong)_life);
            _simulation.Oracle.Recovered(Uid, storage.Groups, _wasDamaged);
            foreach (var group in _simulation.Groups)
            {
                var recovered = storage.Groups.FirstOrDefault(g => g.Group == group);
                if (recovered is null && !_simulation.Begins(this, group)) continue; // The group had not started on this node.
                ClusterOracle.Check(recovered is not null, group, $"{Uid} lost the group altogether");
                if (recovered!.Suspicion is { IsForgotten: true }) _forgotten.Add(group, recovered);
                else Open(recovered);
            }

            _simulation.Started(this);
            ScheduleTick();
        });
    }

    /// <summary>
    /// Returns an action that damages one file after the process has ended. In the log, it damages only data that a later marker covers, because
    /// damage to the last batch cannot be distinguished from a torn tail (see docs/internals/disk.md).
    /// </summary>
    public Action DrawDamage()
    {
        var (segment, offset) = _storage!.Log.MarkedEnd;
        return () =>
        {
            const string log = DataDirectory + "/log";
            var files = Disk.ListFiles(log).Where(n => n.EndsWith(".log", StringComparison.Ordinal)).Select(n => Path.Combine(log, n)).ToList();
            foreach (var directory in new[] { log + "/votes", DataDirectory + "/snapshots" })
                files.AddRange(
                    Disk.ListFiles(directory).Where(n => !n.EndsWith(".new", StringComparison.Ordinal)).Select(n => Path.Combine(directory, n)));
            var path = files[Draw("damage", files.Count)];
            var isSegment = path.StartsWith(Path.Combine(log, "0"), StringComparison.Ordinal);
            var order = isSegment ? string.CompareOrdinal(Path.GetFileName(path), segment) : -1;
            _wasDamaged = true;
            Disk.Damage(path, order < 0 ? long.MaxValue : order == 0 ? offset : 0);
            _simulation.Trace("damaged " + Path.GetFileName(path), this, default);
        };
    }

    /// <summary>Ends the process. After a power loss, the disk keeps what it must. After a kill, it keeps everything that was written.</summary>
    public void Stop(bool powerLoss)
    {
        _life++;
        _simulation.Stopped(this);
        if (powerLoss) Disk.Crash();
        else Disk.Kill();
        _storage = null;
        _writer = null;
        _peers = null;
        _support = null;
        _replicas.Clear();
        _forgotten.Clear();
        _forgetting.Clear();
        _deferred.Clear();
        _stalledMessages = null;
        IsPaused = false;
        _simulation.Trace(powerLoss ? "power loss" : "killed", this, default);
    }

    /// <summary>
    /// Ends the process and erases the disk. The next start finds an empty disk and is a new node, with another uid and none of the old node's
    /// promises.
    /// </summary>
    public void Wipe()
    {
        Stop(powerLoss: true);
        Disk.Wipe();
        _wasDamaged = _hasGroups = false;
        AppliedApart.Clear();
        _simulation.Trace("disk wiped", this, default);
        if (_simulation.Options.Fault == InjectedFault.WipedDiskKeepsUid) _simulation.Oracle.Forget(Uid);
        else Uid = new NodeUid(Uid.Value + GroupSimulation.UidsPerDisk);
    }

    public void Pause()
    {
        if (IsUp) IsPaused = true;
    }

    public void Resume()
    {
        if (!IsPaused) return;
        IsPaused = false;
        var life = _life;
        while (_deferred.Count > 0 && _life == life && !IsPaused) Guarded(_deferred.Dequeue());
    }

    /// <summary>
    /// Keeps ticks and Raft messages from the replicas for a while, as a long queue in their mailboxes does. Reads and pings bypass those.
    /// </summary>
    internal void StallMailboxes(int micros)
    {
        if (_stalledMessages is not null) return;
        var stalled = _stalledMessages = [];
        After(micros, () =>
        {
            _stalledMessages = null;
            foreach (var message in stalled) Replica(new GroupId(message.Group))?.Receive(message);
        });
    }

    /// <summary>Adds a replica of a group to this node.</summary>
    /// <param name="group">The group, which this node does not know yet.</param>
    /// <param name="config">The group's initial configuration.</param>
    /// <param name="first">The initial state, or null to join the group and get the state from a leader.</param>
    public SimReplica Add(GroupId group, GroupConfig config, SplitOff? first)
    {
        var snapshot = first is null ? null : Snapshots.Save(group, first.Snapshot, first.WriteTo);
        var state = snapshot is null ? default : new HardState(snapshot.Term, NodeUid.None, snapshot.Index);
        var write = new LogWrite(group, state, [], Snapshot: snapshot, Config: config);
        _simulation.Oracle.Began(group, Uid, write);
        Write(write, static () => { });
        _simulation.Trace("began group at index", this, group, snapshot?.Index ?? 0);
        return Open(new RecoveredGroup(group, state, config, snapshot, []));
    }

    /// <summary>
    /// Returns whether a replica that its group has removed is being deleted. No new replica can start in its place until that is done.
    /// </summary>
    public bool IsForgetting(GroupId group) => _forgetting.Contains(group);

    /// <summary>Returns whether this node remembers having had a replica that its group has removed.</summary>
    public bool HasForgotten(GroupId group) => _forgotten.ContainsKey(group);

    /// <summary>Reopens what remains of a removed replica, because its group has added this node again.</summary>
    public SimReplica TakeBack(GroupId group)
    {
        _simulation.Coverage.Count("forgotten replica came back");
        _forgotten.Remove(group, out var left);
        return Open(left!);
    }

    /// <summary>
    /// Deletes a replica that its group has removed, once it is at rest. Its state, log and snapshot are deleted; its term and vote are kept.
    /// </summary>
    /// <param name="replica">The replica.</param>
    /// <param name="isOver">Whether the whole group is no longer needed.</param>
    public void Forget(SimReplica replica, bool isOver)
    {
        if (!replica.Core.IsLeftOut || !replica.IsAtRest) return;
        _simulation.Coverage.Count("replica forgotten");
        var (group, reason) = (replica.Group, $"{Uid} was left out");
        var left = new RecoveredGroup(
            group,
            new HardState(replica.Core.Term, replica.Core.Vote, 0),
            replica.FirstConfig,
            Snapshot: null,
            [],
            new Suspicion(reason, IsForgotten: true));
        var write = new LogWrite(group, left.HardState, [], Forgotten: reason);
        replica.End();
        _replicas.Remove(group);
        _forgetting.Add(group);
        _simulation.Oracle.Left(group, Uid, write, isOver);
        Write(write, () =>
        {
            Snapshots.Delete(group);
            _forgetting.Remove(group);
            _forgotten.Add(group, left);
        });
    }

    SimReplica Open(RecoveredGroup recovered)
    {
        var replica = new SimReplica(this, _simulation, recovered);
        _replicas.Add(recovered.Group, replica);
        replica.Pump();
        return replica;
    }

    /// <summary>
    /// Schedules an action in this process. It runs only if the process is still alive, and a paused process runs it when it resumes.
    /// </summary>
    public void After(long micros, Action action)
    {
        var life = _life;
        _simulation.World.After(micros, () => Arrive(life, action));
    }

    /// <summary>Runs an action on every replica of this process as soon as the process runs.</summary>
    public void OfEachReplica(Action<SimReplica> action)
    {
        if (!IsUp) return;
        After(0, () =>
        {
            foreach (var replica in _replicas.Values)
            {
                action(replica);
                replica.Pump();
            }
        });
    }

    public void Send(RaftMessage message)
    {
        var to = _simulation.NodeOf(message.To);
        _simulation.Trace("send kind to term", this, new GroupId(message.Group), (ulong)message.BodyCase, message.To, message.Term);
        var life = _life;
        _simulation.Network.Send(Index, to.Index, () => to.Arrive(to._life, () =>
        {
            if (to._peers is { } peers && SimPeers.Carries(message) && !peers.Hear(new NodeUid(message.From), life)) return;
            if (to._stalledMessages is { } stalled) stalled.Add(message);
            else to.Replica(new GroupId(message.Group))?.Receive(message);
        }));
    }

    /// <summary>Sends a ping or its response. A node that has lost its disk ignores what is addressed to its old uid.</summary>
    public void Send(NodeUid uid, Action<SimSupport> receive)
    {
        var to = _simulation.NodeOf(uid.Value);
        _simulation.Network.Send(Index, to.Index, () => to.Arrive(to._life, () =>
        {
            if (to.Uid == uid) receive(to.Support);
        }));
    }

    /// <summary>Sends a node heartbeat to all other nodes.</summary>
    public void SendBeats()
    {
        var (life, uid) = (_life, Uid);
        foreach (var to in _simulation.Nodes)
        {
            if (to != this) _simulation.Network.Send(Index, to.Index, () => to.Arrive(to._life, () => to._peers?.Hear(uid, life)));
        }
    }

    /// <summary>Receives a client's request from the network.</summary>
    public void Receive(ClientRequest request) => Arrive(_life, () => Replica(request.Group)!.Receive(request));

    /// <summary>Runs an action that has arrived from the network, unless the process is down.</summary>
    public void Receive(Action action) => Arrive(_life, action);

    public void Answer(ClientReply reply) => _simulation.Reply(this, reply);

    /// <summary>Passes a write to the log writer.</summary>
    public void Write(LogWrite write, Action onDurable) => _writer!.Add(write, onDurable);

    void ScheduleTick() => After(TickMicros, () =>
    {
        _peers?.Tick();
        Support.Tick();
        foreach (var replica in _replicas.Values)
        {
            if (_stalledMessages is null) replica.Tick();
            replica.Pump();
        }

        if (_storage!.Log.IsShortOfSpace) _storage.Log.Reserve();
        ScheduleTick();
    });

    void Arrive(int life, Action action)
    {
        if (life != _life || !IsUp) return;
        if (IsPaused) _deferred.Enqueue(action);
        else Guarded(action);
    }

    /// <summary>
    /// Runs an action, and ends the process on a scheduled crash inside a disk operation or on a disk error. These are the only two exceptions that a
    /// node may encounter. Any other one fails the run.
    /// </summary>
    void Guarded(Action action)
    {
        try
        {
            foreach (var replica in _replicas.Values) replica.ReadClock();
            action();
        }
        catch (SimulatedCrashException)
        {
            _simulation.Coverage.Count("died inside a disk operation");
            Fall();
        }
        catch (DiskFullException)
        {
            _simulation.Coverage.Count("found no room at its start");
            Fall();
        }
        catch (IOException e) when (e is not StorageException)
        {
            _simulation.Coverage.Count("stopped by a disk error");
            Fall(powerLoss: false); // The machine keeps running, so the next start reads what it has in memory.
        }
    }

    void Fall(bool powerLoss = true)
    {
        Stop(powerLoss);
        _simulation.World.After(_simulation.Options.TickMicros * 20L, () => Start());
    }
}
