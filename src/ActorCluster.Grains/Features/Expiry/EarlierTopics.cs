using ActorCluster.Calls;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Grains.Features.Expiry;

/// <summary>
/// Starts the retention of the plain topics that were stored by release 0.7.0, or before capability level 11. A leader calls each topic that has
/// events but no reminder, and sets the <see cref="TopicExpiryMark"/> when a search finds none. No leader searches a marked partition.
/// </summary>
sealed partial class EarlierTopics : IAsyncDisposable
{
    const int TopicsPerStep = 256;

    static readonly TimeSpan Period = TimeSpan.FromMinutes(1);
    static readonly byte[] Prefix = GrainRows.Of(GrainStatePart.KeyOf(GrainTopics.Kind, ""));

    readonly NodeContext _node;
    readonly KindHosts _hosts;
    readonly PartitionCaller _caller;
    readonly ILogger _logger = Proto.Log.CreateLogger("ActorCluster.Grains");
    readonly CancellationTokenSource _stop = new();
    readonly Task _running;

    /// <summary>The marks of the led partitions, each with its number of imports at the start of the last search that found nothing.</summary>
    readonly Dictionary<TopicExpiryMark, int> _searched = [];

    public EarlierTopics(NodeContext node, KindHosts hosts, PartitionCaller caller)
    {
        (_node, _hosts, _caller) = (node, hosts, caller);
        _running = RunAsync();
    }

    /// <summary>Gets whether the work can start. A kind of the application may have replaced the built-in one.</summary>
    bool CanStart => _hosts.IsKnown(GrainTopics.Kind) && _hosts.Catalog.Find(GrainTopics.Kind) is null;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    static TopicExpiryMark MarkOf(PartitionReplica replica) => replica.Part<GrainStatePart>().TopicExpiry;

    static bool LacksReminder(Row row)
    {
        try
        {
            return TopicState.Parser.ParseFrom(GrainRows.GrainOf(row.Value).State) is { ExpiryMs: 0, Events.Count: > 0 };
        }
        catch (InvalidProtocolBufferException)
        {
            return false; // The state belongs to a former kind of the application.
        }
    }

    async Task RunAsync()
    {
        while (true)
        {
            await Task.Delay(Period, _node.Time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_stop.IsCancellationRequested) return;
            try
            {
                var led = _node.State.Led.Select(each => _node.State.Replica(each.Partition.Group)).OfType<PartitionReplica>().ToList();
                foreach (var mark in _searched.Keys.Except(led.Select(MarkOf)).ToList()) _searched.Remove(mark);
                foreach (var replica in led.Where(IsDue))
                    if (await SearchAsync(replica) is { } failure) LogInterrupted(replica.Partition.Id, failure.Message);
            }
            catch (Exception e)
            {
                LogFailed(e);
            }
        }
    }

    /// <summary>An import can precede the entry that sets the mark, so the leader that has searched relies on its count instead.</summary>
    bool IsDue(PartitionReplica replica)
    {
        if (!CanStart || replica.IsRestoring || replica.Part<GrainStatePart>().AreEffectsHeld) return false;
        var mark = MarkOf(replica);
        return _searched.TryGetValue(mark, out var imports) ? imports != mark.Imports : !mark.IsSet;
    }

    async Task<Failure?> SearchAsync(PartitionReplica replica)
    {
        var mark = MarkOf(replica);
        var (imports, hasTopics, hasCalled) = (mark.Imports, false, false);
        Failure? failure = null;
        for (var from = Prefix; from is not null;)
        {
            if (_stop.IsCancellationRequested) return null;
            var (rows, unread) = await replica.ReadAsync(machine => machine.Part<GrainStatePart>().CaptureRows(), NewDeadline());
            if (unread is not null) return unread;
            await _node.Scheduler.YieldAsync(); // The read may have completed on the replica's thread.
            List<(byte[] Key, bool IsEarlier)> topics;
            using (rows)
                topics = [.. rows!.Read(from, CollectionKeys.EndOf(Prefix)).Take(TopicsPerStep).Select(row => (row.Key, LacksReminder(row)))];
            from = topics.Count < TopicsPerStep ? null : [.. topics[^1].Key, 0];
            hasTopics |= topics.Count > 0;
            var earlier = topics.Where(topic => topic.IsEarlier).Select(topic => GrainStatePart.IdentityOf(GrainRows.KeyOf(topic.Key)));
            foreach (var topic in earlier.Where(topic => !_stop.IsCancellationRequested && replica.Place.Range.Contains(topic)))
            {
                hasCalled = true;
                var trim = PartitionRequest.Of(GrainTopics.Kind, topic, TopicTrim.Descriptor.FullName, ByteString.Empty);
                failure = (await _caller.CallInTimeAsync(trim, _stop.Token)).Failure ?? failure;
            }
        }

        // A partition without topics needs no entry, because its search reads nothing.
        if (hasCalled || _stop.IsCancellationRequested) return failure;
        if (hasTopics) (_, failure) = await IdleMarks.CommitAsync(replica, GrainTopics.Kind, new() { TopicsExpire = true }, NewDeadline());
        if (failure is null) _searched[mark] = imports;
        return failure;
    }

    CancellationToken NewDeadline() => _node.Deadlines.After(_node.Options.RequestTimeout);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The retention of some topics in partition {Partition} has not started yet: {Reason}")]
    partial void LogInterrupted(uint partition, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "The search for topics without a retention failed and will be retried")]
    partial void LogFailed(Exception exception);
}
