using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Keyspace;

/// <summary>A call that a planned change waits for.</summary>
readonly record struct DrainedCall(uint Partition, string Kind, string Identity, string Method);

/// <summary>
/// Lets the calls that await finish before a planned change ends their activations: a stop, a transfer of leadership, a split, a merge or a move.
/// They would otherwise run again or remain half done. This class is thread-safe.
/// </summary>
/// <remarks>
/// New calls cannot start elsewhere before the change, so it defers them only briefly. If a call needs longer, its partition serves calls
/// again, and the change tries once more when that call has ended.
/// </remarks>
sealed partial class HandoverGate
{
    /// <summary>Stands for all partitions of the node.</summary>
    public const long AllPartitions = -1;

    /// <summary>The number of partitions whose changes start together.</summary>
    public const int WaveSize = 32;

    const int MaxLoggedCalls = 20;

    /// <summary>How long a wave delays the next one at most. A partition may wait much longer for its calls.</summary>
    public static readonly TimeSpan LongestWave = TimeSpan.FromMilliseconds(500);

    static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(10);
    readonly ILogger _logger = Proto.Log.CreateLogger("ActorCluster.Grains");
    readonly ConcurrentDictionary<object, DrainedCall> _calls = new();

    /// <summary>The work that outlasts a change of its partition, and ends only with the node.</summary>
    readonly ConcurrentDictionary<object, DrainedCall> _local = new();

    readonly ConcurrentDictionary<long, long> _closedAt = new();

    /// <summary>The methods that hold up a change, or have held up the stop.</summary>
    ImmutableArray<SlowMethod> _slow = [];

    volatile Wait? _stop;
    volatile bool _isShut;

    /// <summary>Gets or sets how long a change waits for the calls while it defers new ones. It defers them for at most twice as long.</summary>
    public TimeSpan LongestWait { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Gets or sets how long a change keeps trying before it interrupts calls. A stop has a time of its own.</summary>
    public TimeSpan Patience { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Gets whether <see cref="DefersSlow"/> can return true.</summary>
    public bool HasSlowMethods => !_slow.IsEmpty;

    /// <summary>Gets whether the node has begun to stop.</summary>
    public bool IsStopping => _stop is not null;

    /// <summary>Gets how much longer the stop waits for work. It is zero before a stop.</summary>
    public TimeSpan StopTimeLeft => _stop?.Left ?? TimeSpan.Zero;

    public void Enter(object call, DrainedCall description) => _calls[call] = description;

    /// <summary>Has only the node's stop wait for some work.</summary>
    public void EnterLocal(object work, DrainedCall description) => _local[work] = description;

    public void Leave(object call)
    {
        if (!_calls.TryRemove(call, out _)) _local.TryRemove(call, out _);
    }

    /// <summary>Gives the work on this node some time from now on. A later call can only shorten it.</summary>
    public void BeginStop(TimeSpan patience, TimeProvider time)
    {
        if (_stop is not { } stop) _stop = new Wait(time, time.GetTimestamp(), patience);
        else if (patience < stop.Left) _stop = new Wait(time, stop.BeganAt, stop.Elapsed + patience);
    }

    /// <summary>Returns whether a new call should start after the change. A call passes if the change waits for a turn in its chain.</summary>
    public bool Defers(uint partition, IReadOnlyList<TurnRef> chain, TimeProvider time) =>
        IsClosed(partition, time) && !IsAwaitedByChange(chain, time);

    /// <summary>
    /// Returns whether a new call of a slow method should start after the change, which would otherwise never find its partition idle. The change
    /// has waited about as long as such a call takes, so a caller with less than twice that time left cannot afford it.
    /// </summary>
    public bool DefersSlow(uint partition, string kind, GrainCall call, TimeSpan patience, TimeProvider time)
    {
        var slow = _slow.FirstOrDefault(method => (method.Partition, method.Kind, method.Name) == (partition, kind, call.MessageType));
        return slow is not null && patience > 2 * slow.Change.Elapsed && !IsAwaitedByChange(call.Chain, time);
    }

    /// <summary>Transfers the leadership of one partition to a node, after the calls in progress.</summary>
    public Task TransferAsync(PartitionReplica replica, NodeUid to, TimeProvider time, bool isUrgent = false) =>
        RunAsync(replica.Partition.Id, time, () => replica.Group.TransferLeadershipAsync(to), isUrgent);

    /// <summary>Transfers all leaderships of a node, each as soon as the calls of its own partition have ended.</summary>
    /// <param name="raft">The node's groups.</param>
    /// <param name="led">The partitions that it leads.</param>
    /// <param name="time">The node's clock.</param>
    /// <param name="isWanted">Returns whether the node still departs.</param>
    public Task ResignAsync(RaftHost raft, IReadOnlyList<PartitionView> led, TimeProvider time, Func<bool> isWanted)
    {
        var others = raft.ResignAsync(except: [.. led.Select(partition => partition.Group)]);
        return Task.WhenAll(others, RunInWavesAsync(led, time, partition => isWanted() ? raft.ResignAsync(partition.Group) : Task.CompletedTask));
    }

    /// <summary>
    /// Changes many partitions, a few at a time. Hundreds of concurrent changes would share the processor and all end together, and each partition
    /// would defer its calls until then.
    /// </summary>
    public async Task RunInWavesAsync(IReadOnlyList<PartitionView> partitions, TimeProvider time, Func<PartitionView, Task> change)
    {
        var waves = new List<Task>();
        foreach (var wave in partitions.Chunk(WaveSize))
        {
            if (waves is [.., var previous]) await previous.WaitAsync(LongestWave, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            waves.Add(Task.WhenAll(wave.Select(partition => RunAsync(partition.Id, time, () => change(partition)))));
        }

        await Task.WhenAll(waves).ConfigureAwait(false);
    }

    /// <summary>Waits for the calls in progress, and then makes a change. New calls are deferred until it has ended.</summary>
    /// <param name="partition">The partition, or <see cref="AllPartitions"/>.</param>
    /// <param name="time">The node's clock.</param>
    /// <param name="change">
    /// Makes the change. Its task must end only when the replica shows the result, because an activation then sees that it is superseded.
    /// </param>
    /// <param name="isUrgent">
    /// Whether some keys are unavailable until the change. It then tries only once, because the calls in progress may be waiting for those keys.
    /// </param>
    public async Task RunAsync(long partition, TimeProvider time, Func<Task> change, bool isUrgent = false)
    {
        var wait = new Wait(time, time.GetTimestamp(), Patience) { IsUrgent = isUrgent };
        try
        {
            var closedAt = await CloseAsync(partition, wait).ConfigureAwait(false);
            await change().ConfigureAwait(false);
            _closedAt.TryRemove(KeyValuePair.Create(partition, closedAt));
        }
        finally
        {
            // A stopping node that could not give the partition away must not start more slow work either.
            if (!IsStopping) ImmutableInterlocked.Update(ref _slow, all => all.RemoveAll(slow => slow.Change == wait));
        }
    }

    /// <summary>Waits for the work that is in progress now, for as long as the stop allows, and defers nothing.</summary>
    public Task FinishRunningAsync(TimeProvider time) => WaitForAsync([.. _calls.Keys, .. _local.Keys], Wait.None(time));

    /// <summary>Waits for the work in progress and defers all new calls, because the node stops its grains next.</summary>
    public async Task ShutAsync(TimeProvider time)
    {
        var wait = Wait.None(time);
        var local = _local.ToArray();
        await WaitForAsync([.. local.Select(work => work.Key)], wait).ConfigureAwait(false);
        Report([.. local.Where(work => IsRunning(work.Key))], wait);
        await CloseAsync(AllPartitions, wait).ConfigureAwait(false);
        _isShut = true;
    }

    /// <summary>Defers new calls until those in progress have ended or had their time, and returns the timestamp of the deferral.</summary>
    async Task<long> CloseAsync(long partition, Wait wait)
    {
        var time = wait.Time;
        var running = _calls.Where(call => partition == AllPartitions || call.Value.Partition == partition);
        while (true)
        {
            var closedAt = _closedAt[partition] = time.GetTimestamp();
            while (running.Any() && time.GetElapsedTime(closedAt) < LongestWait) await Task.Delay(CheckInterval, time).ConfigureAwait(false);
            var late = running.ToList();
            if (late.Count == 0 || !HasTime(wait))
            {
                Report(late, wait);
                return closedAt;
            }

            var methods = late.Select(call => new SlowMethod(call.Value.Partition, call.Value.Kind, call.Value.Method, wait));
            ImmutableInterlocked.Update(ref _slow, all => [.. all.Union(methods)]);
            _closedAt.TryRemove(KeyValuePair.Create(partition, closedAt));
            await WaitForAsync([.. late.Select(call => call.Key)], wait).ConfigureAwait(false);
        }
    }

    async Task WaitForAsync(List<object> work, Wait wait)
    {
        while (work.Exists(IsRunning) && HasTime(wait)) await Task.Delay(CheckInterval, wait.Time).ConfigureAwait(false);
    }

    bool HasTime(Wait change) => !change.IsUrgent && (_stop ?? change).Left > TimeSpan.Zero;

    bool IsRunning(object work) => _calls.ContainsKey(work) || _local.ContainsKey(work);

    void Report(List<KeyValuePair<object, DrainedCall>> late, Wait change)
    {
        foreach (var (_, call) in late.Take(MaxLoggedCalls))
            LogCutOff(_logger, Printable.Of(call.Method), call.Kind, Printable.Of(call.Identity), (_stop ?? change).Elapsed, late.Count);
    }

    bool IsAwaitedByChange(IReadOnlyList<TurnRef> chain, TimeProvider time) =>
        chain.Any(turn => _calls.Any(call => Is(call.Value, turn) && IsChanging(call.Value.Partition, time)));

    bool IsChanging(uint partition, TimeProvider time) => IsStopping || IsClosed(partition, time) || _slow.Any(slow => slow.Partition == partition);

    bool IsClosed(long partition, TimeProvider time) =>
        (_closedAt.TryGetValue(partition, out var closedAt) && time.GetElapsedTime(closedAt) < 2 * LongestWait)
        || (partition == AllPartitions ? _isShut : IsClosed(AllPartitions, time));

    static bool Is(DrainedCall call, TurnRef turn) => call.Identity == turn.Identity && call.Kind == turn.Kind;

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A planned change interrupts {Method} of grain {GrainKind}/{GrainIdentity}, which still runs after {Wait} ({Count} such calls)")]
    static partial void LogCutOff(ILogger logger, string method, string grainKind, string grainIdentity, TimeSpan wait, int count);

    sealed record SlowMethod(uint Partition, string Kind, string Name, Wait Change);

    /// <summary>The time that one change, or the stop, gives the work in progress.</summary>
    sealed class Wait(TimeProvider time, long beganAt, TimeSpan patience)
    {
        public TimeProvider Time => time;

        public bool IsUrgent { get; init; }

        public long BeganAt => beganAt;

        public TimeSpan Elapsed => time.GetElapsedTime(beganAt);

        public TimeSpan Left => TimeSpan.FromTicks(Math.Max(0, (patience - Elapsed).Ticks));

        public static Wait None(TimeProvider time) => new(time, time.GetTimestamp(), TimeSpan.Zero);
    }
}
