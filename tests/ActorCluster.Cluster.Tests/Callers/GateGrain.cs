using ActorCluster.Grains;

namespace ActorCluster.Cluster.Tests.Callers;

public interface IGate : IGrain
{
    /// <summary>Waits until the test opens the gate, and returns how many calls have passed.</summary>
    Task<int> Pass(CancellationToken ct = default);
}

public sealed class GateGrain(TaskCompletionSource opened) : Grain<Hosting.Tally>, IGate
{
    public async Task<int> Pass(CancellationToken ct)
    {
        await opened.Task;
        return ++State.Value;
    }
}
