using ActorCluster.Simulation.Grains;

namespace ActorCluster.Workflows.Tests;

public sealed class UnstorableResultTests : WorkflowTest
{
    [Fact]
    public async Task A_step_is_neither_compensated_nor_run_again_until_an_operator_resumes_it()
    {
        var isFixed = false;
        using var test = GrainTest.OfKinds((kinds, _) => kinds.AddWorkflows(() => isFixed ? new Rebuilt(PayAsync) : new Scripted(PayAsync)));
        var run = test.Workflow<Scripted>("a");
        await run.StartAsync("");
        test.Advance(TimeSpan.FromMinutes(1));

        isFixed = true;
        test.Restart();
        test.Advance(TimeSpan.FromHours(1));

        var info = await run.GetInfoAsync();
        Assert.Equal(WorkflowStatus.Paused, info.Status);
        Assert.Matches("step 'charge' has returned a result that cannot be stored.*Response", info.Reason);
        var key = Assert.Single(Effects);
        await run.ResumeAsync();
        Assert.Equal(key, await run.GetResultAsync());
        Assert.Equal([key, key], Effects);

        async Task<string> PayAsync(WorkflowContext flow, string input)
        {
            try
            {
                return (await flow.Step("charge", ChargeAsync, NoRetries)).Id;
            }
            catch (WorkflowOperationException)
            {
                return await Note(flow, "release");
            }
        }

        async Task<Payment> ChargeAsync(StepContext step) => new(await NoteAsync(step.IdempotencyKey), isFixed ? null : Stream.Null);
    }

    [Fact]
    public async Task A_call_pauses_without_an_effect()
    {
        await StartAsync(async (flow, _) => (await flow.Call("book", async grains =>
        {
            await grains.Ledger("a").Add("line");
            return new Payment("", Stream.Null);
        })).Id);

        await AssertStopsAsync(WorkflowStatus.Paused, "call 'book' has returned a result that cannot be stored");
        Assert.Empty(await Test.Ledger("a").Lines());
    }

    [Fact]
    public async Task A_result_that_is_too_large_pauses()
    {
        await StartAsync((flow, _) => flow.Step("load", _ => Task.FromResult(new string('x', 2_000_000))));

        await AssertStopsAsync(WorkflowStatus.Paused, "step 'load' has returned a result that cannot be stored");
    }

    public sealed record Payment(string Id, object? Response);
}
