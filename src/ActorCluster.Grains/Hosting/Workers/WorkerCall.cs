using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Actors;

/// <summary>A call of a stateless worker, from its first attempt to its reply.</summary>
sealed class WorkerCall
{
    readonly TaskCompletionSource _overdue = new();

    public WorkerCall(GrainCall envelope, GrainHost.Shared shared, long expiresMs)
    {
        Envelope = envelope;
        Deadline = new CallDeadline(shared, expiresMs, lateness =>
        {
            if (lateness == Lateness.Overdue) _overdue.TrySetResult();
        });
    }

    public GrainCall Envelope { get; }

    public CallDeadline Deadline { get; }

    /// <summary>Null until its handler starts.</summary>
    public Turn? Turn { get; set; }

    /// <summary>The reply, which retries of the call wait for.</summary>
    public TaskCompletionSource<GrainReply> Reply { get; } = new();

    /// <summary>Completes when its deadline and the grace period have passed.</summary>
    public Task Overdue => _overdue.Task;

    /// <summary>Calls that the handler did not await still end at its deadline.</summary>
    public bool HasRequestsInFlight => Turn is { Requests.HasRequestsInFlight: true };

    /// <summary>Returns whether a call with the same sequence number is the same request with the same permissions.</summary>
    public bool IsRetriedBy(GrainCall other) =>
        other.MessageType == Envelope.MessageType && other.OnlyReads == Envelope.OnlyReads && other.Message.Equals(Envelope.Message)
        && other.Transaction?.Attempt == Envelope.Transaction?.Attempt;
}
