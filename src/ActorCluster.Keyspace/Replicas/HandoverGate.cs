using System.Collections.Concurrent;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Keyspace.Actors;

/// <summary>A call that a planned change waits for.</summary>
readonly record struct DrainedCall(uint Partition, string Kind, string Identity, string Method);

/// <summary>
/// Lets the calls that await finish before a planned change ends their activations: a stop, a transfer of leadership, a split, a merge or a move.
/// They would otherwise run again or remain half done. This class is thread-safe.
/// </summary>
sealed partial class HandoverGate
{
    /// <summary>Stands for all partitions of the node.</summary>
    public const long AllPartitions = -1;

    const int MaxLoggedCalls = 20;

    static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(10);
    static readonly ILogger Logger = Proto.Log.CreateLogger("ActorCluster.Grains");

    readonly ConcurrentDictionary<object, DrainedCall> _calls = new();
    readonly ConcurrentDictionary<long, long> _closedAt = new();
    volatile bool _isShut;

    /// <summary>Gets or sets how long a change waits for the calls. It defers new calls for at most twice as long.</summary>
    public TimeSpan LongestWait { get; set; } = TimeSpan.FromSeconds(1);

    public void Enter(object call, DrainedCall description) => _calls[call] = description;

    public void Leave(object call) => _calls.TryRemove(call, out _);

    /// <summary>Returns whether a new call should start after the change. A call passes if the change waits for a turn in its chain.</summary>
    public bool Defers(uint partition, IReadOnlyList<TurnRef> chain, TimeProvider time) =>
        IsClosed(partition, time) && !chain.Any(turn => _calls.Any(call => Is(call.Value, turn) && IsClosed(call.Value.Partition, time)));

    /// <summary>Transfers the leadership of one partition to a node, after the calls in progress.</summary>
    public Task TransferAsync(PartitionReplica replica, NodeUid to, TimeProvider time) =>
        RunAsync(replica.Partition.Id, time, () => replica.Group.TransferLeadershipAsync(to));

    /// <summary>Waits for the calls in progress, and then makes a change. New calls are deferred until it has ended.</summary>
    /// <param name="partition">The partition, or <see cref="AllPartitions"/>.</param>
    /// <param name="time">The node's clock.</param>
    /// <param name="change">
    /// Makes the change. Its task must end only when the replica shows the result, because an activation then sees that it is superseded.
    /// </param>
    public async Task RunAsync(long partition, TimeProvider time, Func<Task> change)
    {
        var began = _closedAt[partition] = time.GetTimestamp();
        await DrainAsync(partition, time).ConfigureAwait(false);
        await change().ConfigureAwait(false);
        _closedAt.TryRemove(KeyValuePair.Create(partition, began));
    }

    /// <summary>Defers all new calls from now on, and waits for those in progress, because the node stops its grains next.</summary>
    public Task ShutAsync(TimeProvider time)
    {
        _isShut = true;
        return DrainAsync(AllPartitions, time);
    }

    async Task DrainAsync(long partition, TimeProvider time)
    {
        var began = time.GetTimestamp();
        var running = _calls.Select(call => call.Value).Where(call => partition == AllPartitions || call.Partition == partition);
        while (running.Any() && time.GetElapsedTime(began) < LongestWait) await Task.Delay(CheckInterval, time).ConfigureAwait(false);

        var late = running.ToList();
        foreach (var call in late.Take(MaxLoggedCalls))
            LogCutOff(Logger, Printable.Of(call.Method), call.Kind, Printable.Of(call.Identity), LongestWait, late.Count);
    }

    bool IsClosed(long partition, TimeProvider time) =>
        (_closedAt.TryGetValue(partition, out var closedAt) && time.GetElapsedTime(closedAt) < 2 * LongestWait)
        || (partition == AllPartitions ? _isShut : IsClosed(AllPartitions, time));

    static bool Is(DrainedCall call, TurnRef turn) => call.Identity == turn.Identity && call.Kind == turn.Kind;

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A planned change interrupts {Method} of grain {GrainKind}/{GrainIdentity}, which still runs after {Wait} ({Count} such calls)")]
    static partial void LogCutOff(ILogger logger, string method, string grainKind, string grainIdentity, TimeSpan wait, int count);
}
