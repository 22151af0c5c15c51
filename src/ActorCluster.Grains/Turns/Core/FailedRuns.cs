using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>The late calls of an activation's last failed deliveries. A retry needs them if neither the reply nor a record has kept them.</summary>
/// <param name="Runs">Each call's ID with its late calls, oldest first.</param>
sealed record FailedRuns((ulong Call, ByteString LateCalls)[] Runs)
{
    const int MaxRuns = 16;

    public static FailedRuns None { get; } = new([]);

    public FailedRuns With(ulong call, ByteString lateCalls) =>
        new([.. Runs.Where(run => run.Call != call).TakeLast(MaxRuns - 1), (call, lateCalls)]);

    public ByteString? LateCallsOf(ulong call)
    {
        foreach (var run in Runs)
            if (run.Call == call) return run.LateCalls;
        return null;
    }
}
