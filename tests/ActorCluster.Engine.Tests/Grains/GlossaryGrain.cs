using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Grains;

public interface IGlossary : IGrain
{
    Task Add(string term);

    [ReadOnly]
    Task<bool> Contains(string term);

    [ReadOnly]
    Task AddWhileReading(string term);

    [ReadOnly]
    Task<int> SpendWhileReading();
}

public class GlossaryPlan;

public sealed class PrepaidPlan : GlossaryPlan
{
    public int Credits { get; set; } = 10;
}

/// <summary>A state whose lookup builds a private index on first use.</summary>
public sealed class GlossaryState
{
    readonly List<string> _terms = [];
    HashSet<string>? _index;

    public IReadOnlyList<string> Terms => _terms;

    public GlossaryPlan Plan { get; set; } = new PrepaidPlan();

    public void Add(string term) => _terms.Add(term);

    public bool Contains(string term) => (_index ??= [.. _terms]).Contains(term);
}

public sealed class GlossaryGrain : Grain<GlossaryState>, IGlossary
{
    public Task Add(string term)
    {
        State.Add(term);
        return Task.CompletedTask;
    }

    public Task<bool> Contains(string term) => Task.FromResult(State.Contains(term));

    public Task AddWhileReading(string term) => Add(term);

    public Task<int> SpendWhileReading() => Task.FromResult(--((PrepaidPlan)State.Plan).Credits);
}
