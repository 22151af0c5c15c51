using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Grains;

public interface IChime : IGrain
{
    /// <summary>Records the current time, and returns the number of rings so far.</summary>
    Task<int> Ring();

    Task RingAfter(TimeSpan delay);
}

public sealed class ChimeState
{
    public List<DateTimeOffset> Rings { get; init; } = [];
}

public sealed class ChimeGrain : Grain<ChimeState>, IChime
{
    public Task<int> Ring()
    {
        State.Rings.Add(Now);
        return Task.FromResult(State.Rings.Count);
    }

    public Task RingAfter(TimeSpan delay)
    {
        Remind("ring", delay, grains => grains.Chime(Identity).Ring());
        return Task.CompletedTask;
    }
}
