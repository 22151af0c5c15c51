using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Support;

/// <summary>
/// Confirms the reads of the groups that this node leads, and responds to the pings of other nodes. Neither involves a group's actor. This class is
/// thread-safe.
/// </summary>
/// <param name="host">The node's groups and links.</param>
/// <param name="lastPing">A random number with room to grow.</param>
sealed class SupportService(RaftHost host, ulong lastPing) : ISupportEpochs
{
    readonly Lock _epochsGate = new();
    readonly SupportEpochs _epochs = new(host.Incarnation);
    readonly RoundStarter _starter = new();
    volatile SupportStamp? _stamp;

    /// <summary>Protects all fields below.</summary>
    readonly Lock _gate = new();

    readonly ReadConfirmations<PendingRead> _reads = new(lastPing, host.Options.ElectionTicks);
    readonly List<(NodeUid To, SupportPing Ping)> _pings = [];
    Action? _sendPings;
    bool _isSendScheduled;
    bool _isClosed;

    public SupportEpoch Current
    {
        get
        {
            lock (_epochsGate) return _epochs.Current;
        }
    }

    public void Withdraw(NodeUid leader, GroupId group)
    {
        lock (_epochsGate)
        {
            _epochs.Withdraw(leader, group);
            _stamp = null;
        }
    }

    /// <summary>Returns this node's current stamp, or null if the node must be silent.</summary>
    public SupportStamp? ReadStamp()
    {
        if (host.HasFailed) return null;
        if (_stamp is { } stamp) return stamp;
        lock (_epochsGate) return _stamp = _epochs.Current.ToStamp(host.Self);
    }

    /// <inheritdoc cref="ReadConfirmations{TRead}.Name"/>
    public NamedSupport Name(LeaderSupport support, NamedSupport? earlier)
    {
        // An outdated version only names older stamps, so it is read without the lock.
        if (earlier?.IsCurrent(support, _reads.Version) == true) return earlier;
        lock (_gate) return _reads.Name(support, earlier);
    }

    public SupportResponse Respond(NodeUid leader, SupportPing ping)
    {
        lock (_epochsGate) return _epochs.Respond(leader, ping);
    }

    /// <summary>Starts to confirm a read, which then returns to <see cref="ReplicaGroup.Continue"/>.</summary>
    public void Confirm(ReplicaGroup group, PendingRead read, LeaderSupport support)
    {
        read.Group = group;
        lock (_gate)
        {
            _reads.Add(read, support, read.Proof.Stamp);
            // No tick would end the wait.
            if (_isClosed) _reads.Clear();
            ScheduleOutput();
        }
    }

    public void Receive(NodeUid from, ulong incarnation, SupportResponse response)
    {
        lock (_gate)
        {
            _reads.Receive(from, incarnation, response, host.ClockMicros);
            ScheduleOutput();
        }
    }

    public void Tick()
    {
        lock (_gate)
        {
            if (_reads.IsIdle) return;

            _reads.Tick(host.ClockMicros);
            ScheduleOutput();
        }
    }

    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            _reads.Clear();
            ScheduleOutput();
        }
    }

    void ScheduleOutput()
    {
        // A read may wait for the disk, which the reader of a link must not.
        if (_reads.TakeEnded() is { Count: > 0 } ended) ThreadPool.UnsafeQueueUserWorkItem(Continue, ended, preferLocal: false);
        if (!_reads.HasPings || _isSendScheduled) return;

        _isSendScheduled = true;
        _starter.Schedule(_sendPings ??= SendPings);
    }

    static void Continue(List<WaitingRead<PendingRead>> ended)
    {
        foreach (var waiting in ended) waiting.Read.Group!.Continue(waiting.Read, waiting.Confirmation);
    }

    void SendPings()
    {
        lock (_gate)
        {
            _isSendScheduled = false;
            _reads.TakePings(host.ClockMicros, _pings);
            foreach (var (to, ping) in _pings) host.Links.Send(to, ping);
            _pings.Clear();
        }
    }
}
