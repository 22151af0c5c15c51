namespace Programs.Caches;

public interface ILatencies : IGrain
{
    Task Report(int[] samples);
    [ReadOnly] Task<int> Slowest();
}

public sealed class LatenciesState
{
    int[]? _sorted;

    public List<int> Samples { get; set; } = [];

    public void Add(int[] samples)
    {
        Samples.AddRange(samples);
        _sorted = null;
    }

    public int Percentile(int percent)
    {
        _sorted ??= [.. Samples.Order()];
        return _sorted[(_sorted.Length - 1) * percent / 100];
    }
}

public sealed class LatenciesGrain : Grain<LatenciesState>, ILatencies
{
    public Task Report(int[] samples)
    {
        State.Add(samples);
        return Task.CompletedTask;
    }

    public Task<int> Slowest() => Task.FromResult(State.Percentile(100));
}

sealed class MethodCache : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var latencies = run.Grain<ILatencies>();
        if (!run.IsRestarted) await latencies.Report([run.Size, .. run.Items]);
        foreach (var n in run.CallNumbers)
        {
            Assert.Equal(run.Size + n - 1, await latencies.Slowest());
            await latencies.Report([run.Size + n]);
        }
    }
}
