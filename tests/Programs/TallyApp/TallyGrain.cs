using ActorCluster;
using ActorCluster.Grains;

namespace TallyApp;

public interface ITally : IGrain
{
    Task<int> Add();

    Task SendAdd(string identity);

    [ReadOnly]
    Task<int> Show();
}

public sealed class TallyState
{
    public int Count { get; set; }
}

public sealed class TallyGrain(Breakpoints breakpoints) : Grain<TallyState>, ITally
{
    public async Task<int> Add()
    {
        await breakpoints.PassAsync("add", Identity);
        Turn.Current!.Deadline.ThrowIfCancellationRequested();
        return ++State.Count;
    }

    public Task SendAdd(string identity)
    {
        Send(grains => grains.Tally(identity).Add());
        return Task.CompletedTask;
    }

    public Task<int> Show() => Task.FromResult(State.Count);

    protected override Task OnActivateAsync(CancellationToken ct) => breakpoints.PassAsync("activate", Identity);
}
