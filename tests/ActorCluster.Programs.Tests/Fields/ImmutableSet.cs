using System.Collections.Immutable;

namespace Programs.Fields;

public interface IDeduplicator : IGrain
{
    Task Load(int count);
    Task<int> Accept(int id);
}

public sealed class Archive(IEnumerable<int> counts)
{
    readonly Dictionary<int, ImmutableHashSet<int>> _byCount =
        counts.ToDictionary(count => count, count => Enumerable.Range(-count, count).ToImmutableHashSet());

    public ImmutableHashSet<int> Ids(int count) => _byCount[count];
}

public sealed class DeduplicatorState
{
    public List<int> Accepted { get; set; } = [];
}

public sealed class DeduplicatorGrain(Archive archive) : Grain<DeduplicatorState>, IDeduplicator
{
    ImmutableHashSet<int> _seen = [];

    public Task Load(int count) => Task.FromResult(_seen = archive.Ids(count).Union(State.Accepted));

    public Task<int> Accept(int id)
    {
        if (!_seen.Contains(id)) State.Accepted.Add(id);
        _seen = _seen.Add(id);
        return Task.FromResult(State.Accepted.Count);
    }
}

sealed class ImmutableSet : CorrectProgram
{
    public override void Configure(IServiceCollection services, bool isRestarted) =>
        services.AddSingleton(new Archive(Run.Scales.Select(scale => 5000 * scale)));

    public override async Task RunAsync(Run run)
    {
        var deduplicator = run.Grain<IDeduplicator>();
        await deduplicator.Load(5000 * run.Scale);
        foreach (var n in run.CallNumbers)
        {
            Assert.Equal(n, await deduplicator.Accept(n));
            Assert.Equal(n, await deduplicator.Accept(1));
        }
    }
}
