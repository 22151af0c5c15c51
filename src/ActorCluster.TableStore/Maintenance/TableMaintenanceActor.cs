using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol.Tables;
using Google.Protobuf;
using Proto;

namespace ActorCluster.TableStore;

/// <summary>
/// The <c>table-chores</c> actor. For each partition that this node leads, it proposes the entries that run table maintenance
/// (<see cref="TableMaintenance"/>).
/// A partition without pending work costs nothing. The next leader proposes again whatever is lost.
/// </summary>
sealed class TableMaintenanceActor(TableMaintenanceActor.Services services) : IActor
{
    public const string ActorName = "table-chores";

    /// <summary>The delay between entries, unless more work is due immediately. Work that becomes due meanwhile is batched.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>The delay after a failed proposal, and while the cluster's time is unknown.</summary>
    static readonly TimeSpan TryAgain = TimeSpan.FromSeconds(2);

    readonly Dictionary<uint, (ulong Term, CancellationTokenSource Ended)> _led = [];
    EventStreamSubscription<object>? _leaderships;

    /// <summary>The actor's dependencies.</summary>
    /// <param name="State">This node's view of the keyspace.</param>
    /// <param name="Clock">The clock for expiry.</param>
    /// <param name="Deadlines">Provides deadlines for this node's requests.</param>
    /// <param name="RequestTimeout">The timeout for committing an entry.</param>
    /// <param name="Time">The node's time provider.</param>
    public sealed record Services(KeyspaceState State, ClusterClock Clock, DeadlineTokens Deadlines, TimeSpan RequestTimeout, TimeProvider Time);

    public static PID Spawn(ActorSystem system, Services services) =>
        system.Root.SpawnNamed(Props.FromProducer(() => new TableMaintenanceActor(services)).FailingTheNode(system, ActorName), ActorName);

    public Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                var (root, self) = (context.System.Root, context.Self);
                _leaderships = context.System.EventStream.Subscribe<PartitionLeadership>(change => root.Send(self, change));
                foreach (var leadership in services.State.Led) Follow(context, leadership);
                break;
            case PartitionLeadership leadership:
                Follow(context, leadership);
                break;
            case Failed failed:
                throw new InvalidOperationException(
                    $"table maintenance of partition {failed.Partition} failed: {failed.Error.Message}",
                    failed.Error);
            case Stopping:
                _leaderships?.Unsubscribe();
                foreach (var (_, ended) in _led.Values) ended.Cancel();
                _led.Clear();
                break;
        }

        return Task.CompletedTask;
    }

    void Follow(IContext context, PartitionLeadership leadership)
    {
        var id = leadership.Partition.Id;
        if (_led.TryGetValue(id, out var known))
        {
            if (leadership.Leads && known.Term == leadership.Term) return;
            _led.Remove(id);
            known.Ended.Cancel();
        }

        if (!leadership.Leads || services.State.Replica(leadership.Partition.Group) is not { } replica) return;
        var ended = new CancellationTokenSource();
        _led.Add(id, (leadership.Term, ended));
        var (root, self) = (context.System.Root, context.Self);
        _ = RunAsync();

        async Task RunAsync()
        {
            try
            {
                await RunMaintenanceAsync(replica, ended.Token);
            }
            catch (Exception e) when (!ended.IsCancellationRequested)
            {
                root.Send(self, new Failed(id, e));
            }
            catch (OperationCanceledException)
            {
                // This node no longer leads the partition.
            }
        }
    }

    async Task RunMaintenanceAsync(PartitionReplica replica, CancellationToken ended)
    {
        var alarm = new Alarm(services.Time);
        // Reads the pending work and subscribes to later work in one state machine step, so that nothing is missed.
        while ((await replica.ReadAsync(m => m.Part<TablePart>().Watch(alarm.Set), Deadline())) is var (next, failure))
        {
            if (failure is null)
            {
                alarm.Set(next);
                break;
            }

            await Task.Delay(TryAgain, services.Time, ended);
        }

        while (true)
        {
            await alarm.WaitAsync(ended);
            ended.ThrowIfCancellationRequested();
            var nowMs = await services.Clock.NowMsAsync(ended);
            if (await DoAsync(replica, nowMs ?? 0) is not { } nextMs)
            {
                await Task.Delay(TryAgain, services.Time, ended);
                alarm.Set(0);
                continue;
            }

            alarm.Set(nextMs);
            if (nextMs > 0) await Task.Delay(nowMs is null ? TryAgain : Pause, services.Time, ended);
        }
    }

    /// <returns>When more work is due, or null if the entry may not have been applied.</returns>
    async Task<ulong?> DoAsync(PartitionReplica replica, ulong nowMs)
    {
        var command = new TableCommand { Chores = new DoChores { NowMs = nowMs } };
        var (reply, failure, _) = await replica.ProposeWithIndexAsync(
            Commands.Of(TablePart.PartName, command.ToByteString(), null, 0, replica.NowMs),
            Deadline());
        return failure is null ? TableReply.Parser.ParseFrom(reply!.PartReply).Chores.NextMs : null;
    }

    CancellationToken Deadline() => services.Deadlines.After(services.RequestTimeout);

    sealed record Failed(uint Partition, Exception Error);
}
