namespace ActorCluster.Workflows.Tests;

/// <summary>Makes more instances call one grain than it can serve within the deadline of a transaction.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class HotGrainTests : WorkflowTest
{
    [Fact]
    public async Task Calls_wait_for_their_turn_instead_of_timing_out()
    {
        await StartCallersAsync(count: 200, holdMs: 50);

        Advance(12);

        Assert.Equal((200, 200), (await CountAsync("main", WorkflowStatus.Completed), (await Test.Ledger("hot").Lines()).Count));
        Assert.DoesNotContain((await Test.Workflow<Scripted>("199").GetHistoryAsync()).Entries, entry => entry.Error is not null);
    }

    [Fact]
    public async Task Calls_that_wait_do_not_delay_steps_or_other_calls()
    {
        Options.MaxSteps = 50;
        await StartCallersAsync(count: 100, holdMs: 50);
        ChildCode = async (flow, _) => await Note(flow, "step") + await flow.Call("add", grains => grains.Ledger("cold").Add("line"));
        await Test.Workflow<ScriptedChild>("b").StartAsync("");

        Assert.Equal("step1", await Test.Workflow<ScriptedChild>("b").GetResultAsync());
        Assert.InRange((await Test.Ledger("hot").Lines()).Count, 0, 5);
    }

    [Fact]
    public async Task Calls_that_time_out_at_a_slow_grain_take_effect_once()
    {
        await StartCallersAsync(count: 100, holdMs: 500);

        Advance(150);

        Assert.Equal((100, 100), (await CountAsync("main", WorkflowStatus.Completed), (await Test.Ledger("hot").Lines()).Count));
    }

    [Fact]
    public async Task A_call_that_waits_can_be_canceled()
    {
        await StartCallersAsync(count: 60, holdMs: 50);

        await Test.Workflow<Scripted>("58").CancelAsync();
        Advance(5);

        Assert.Equal((1, 59), (await CountAsync("main", WorkflowStatus.Canceled), (await Test.Ledger("hot").Lines()).Count));
    }

    async Task StartCallersAsync(int count, int holdMs)
    {
        Code = (flow, input) => flow.Call("add", async grains =>
        {
            await grains.Ledger("hot").Add("line");
            await Task.Delay(TimeSpan.FromMilliseconds(holdMs), Test.Time);
            return input;
        });
        for (var id = 0; id < count; id++) await Test.Workflow<Scripted>($"{id}").StartAsync("");
    }
}
