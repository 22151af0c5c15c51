using ActorCluster.Grains;
using ActorCluster.Workflows;

namespace ActorCluster.Testing.Soak;

/// <summary>The workload of the soak test with constant live data. Everything that it stores expires or is deleted.</summary>
public interface ITab : IGrain
{
    /// <summary>Counts an order, and returns a receipt of 3 KB.</summary>
    Task<string> Order();

    /// <summary>Stores 10 KB, and optionally a reminder that closes the tab.</summary>
    Task Open(TimeSpan? closeAfter);

    Task Close();

    [ReadOnly]
    Task<(int Bytes, int Orders)> Describe();
}

public sealed record Round(string Text);

public sealed class Tab
{
    public string Text { get; set; } = "";

    public int Orders { get; set; }
}

public sealed class TabGrain : Grain<Tab>, ITab
{
    public static readonly KeyedTopic Rounds = new("rounds") { Shards = 2, Retention = TimeSpan.FromMinutes(1) };

    public TabGrain()
    {
        OnEvent<Round>(_ => State.Orders++);
        OnEvents<Round>(Rounds, rounds => State.Orders += rounds.Count);
    }

    public Task<string> Order()
    {
        State.Orders++;
        return Task.FromResult(Random.Shared.GetHexString(3_000));
    }

    public Task Open(TimeSpan? closeAfter)
    {
        State.Text = Random.Shared.GetHexString(10_000);
        if (closeAfter is { } delay) Remind("close", delay, me => me.Tab(Identity).Close());
        return Task.CompletedTask;
    }

    public Task Close()
    {
        DeleteState();
        return Task.CompletedTask;
    }

    public Task<(int Bytes, int Orders)> Describe() => Task.FromResult((State.Text.Length, State.Orders));
}

[Workflow("bill")]
public sealed class Bill : Workflow<string, int>
{
    public override async Task<int> RunAsync(WorkflowContext flow, string input)
    {
        var text = await flow.Step("print", _ => Task.FromResult(Random.Shared.GetHexString(2_000)));
        await flow.Delay(TimeSpan.FromSeconds(2));
        return text.Length + (await flow.Call("order", grains => grains.Tab(input).Order())).Length;
    }
}
