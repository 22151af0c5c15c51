using ActorCluster.Raft.Snapshots;

namespace ActorCluster.Raft.Replicas;

/// <summary>
/// Tracks a leader's outgoing snapshot transfers, one per follower. <see cref="SnapshotOutbox"/> sends the data, independently of
/// <see cref="SnapshotWork"/>.
/// </summary>
sealed class OutgoingSnapshots(RaftNode core, ReplicaContext surroundings)
{
    readonly List<OutgoingSnapshot> _sendings = [];

    public bool AreInProgress => _sendings.Count > 0;

    public void Begin(SnapshotToSend snapshot)
    {
        foreach (var older in _sendings)
        {
            if (older.To == snapshot.To) older.Cancel();
        }

        _sendings.RemoveAll(sending => sending.To == snapshot.To);

        // The core may have lost leadership since it requested this transfer. An offer in the new term would claim that this replica leads that term.
        if (!core.IsSendingSnapshot(snapshot.To)) return;
        var sending = new OutgoingSnapshot(core.Group, snapshot.To, core.Term);
        _sendings.Add(sending);
        surroundings.Send(sending);
    }

    public void End(SnapshotSendEnded ended)
    {
        if (_sendings.Remove(ended.Sending)) core.SnapshotSent(ended.Sending.To, ended.Delivered);
    }

    public void Tick()
    {
        if (_sendings.Count == 0) return;
        _sendings.RemoveAll(sending =>
        {
            if (core.IsSendingSnapshot(sending.To)) return false;
            sending.Cancel();
            return true;
        });

        foreach (var sending in _sendings)
        {
            if (sending.TakeMoved()) core.SnapshotProgress(sending.To);
            else if (sending.WaitsHere) core.SnapshotWaits(sending.To);
        }
    }

    public void Stop()
    {
        foreach (var sending in _sendings) sending.Cancel();
        _sendings.Clear();
    }
}
