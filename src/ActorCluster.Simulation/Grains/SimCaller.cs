using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using ActorCluster.Raft;

namespace ActorCluster.Simulation.Grains;

/// <summary>Makes the calls of a simulated process, with the runtime's real retry rules, over requests that the simulation delivers.</summary>
static class SimCaller
{
    public static PartitionCaller Make(NodeLinks links, KeyspaceState state, CallOptions options, SimTime time, Xoshiro256 random) =>
        new(links, new Leaders(state), options with { Owner = state.Self.Value }, time.ForCalls, () =>
            (random.NextUInt64() >> 11) * (1.0 / (1UL << 53)));

    /// <summary>Waits until a request gets its response, times out, is canceled or loses its connection.</summary>
    public static async ValueTask<LinkAnswer> WaitAsync(
        Task<LinkMessage> answer, TimeProvider time, TimeSpan timeout, CancellationToken ct, CancellationToken closed = default)
    {
        var first = new TaskCompletionSource();
        await using var late = time.CreateTimer(_ => End(), null, timeout, Timeout.InfiniteTimeSpan).ConfigureAwait(false);
        await using var given = ct.UnsafeRegister(_ => End(), null).ConfigureAwait(false);
        await using var lost = closed.UnsafeRegister(_ => End(), null).ConfigureAwait(false);
        _ = answer.ContinueWith(_ => End(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        await first.Task.ConfigureAwait(false);
        return answer.IsCompleted
            ? new LinkAnswer(LinkOutcome.Answered, await answer.ConfigureAwait(false), "")
            : new LinkAnswer(LinkOutcome.Unknown, null, closed.IsCancellationRequested ? "its connection has ended" : "the request timed out");

        void End() => SimActors.WithoutContext(() => first.TrySetResult());
    }

    /// <summary>
    /// The process's view of the leaders, without leader notifications, because the real state delivers those through the thread pool. Callers check
    /// again after their retry delay instead.
    /// </summary>
    sealed class Leaders(KeyspaceState state) : ILeaders
    {
        /// <summary>A static task would keep its waiters in memory after their simulated clock has stopped.</summary>
        readonly Task _never = new TaskCompletionSource().Task;

        public ValueTask<(uint Partition, Failure? Failure)> FindAsync(string key, CancellationToken ct) => state.FindAsync(key, ct);

        public ValueTask<(IReadOnlyList<PartitionRange> Partitions, Failure? Failure)> AllAsync(CancellationToken ct) => state.AllAsync(ct);

        public string? Whom(uint partition, bool isRead, int attempt) => state.Whom(partition, isRead, attempt);

        public void Refused(uint partition, string address, Failure failure) => state.Refused(partition, address, failure);

        public bool HasEnded(uint partition) => state.HasEnded(partition);

        public Task HearAsync(uint partition) => _never;
    }
}
