using ActorCluster.Protocol;
using ActorCluster.Raft;

namespace ActorCluster.Grains.Hosting;

/// <summary>Warns while a node rejects new activations, because too few of the present ones are idle. This class is thread-safe.</summary>
sealed class ActivationRejections(TimeProvider time)
{
    static readonly TimeSpan ShownFor = TimeSpan.FromSeconds(30);

    volatile Rejection? _last;

    public NodeCondition Condition => new(
        "activations_full", _ => _last is { } last && time.GetElapsedTime(last.At) < ShownFor ? $"new grains are rejected: {last.Reason}" : null);

    public void Note(Failure rejection) => _last = new Rejection(time.GetTimestamp(), rejection.Message);

    sealed record Rejection(long At, string Reason);
}
