using ActorCluster.Protocol;
using ActorCluster.Workflows.Wire;

namespace ActorCluster.Workflows.Tests;

/// <summary>Tests workflows whose node runs out of memory. A replay would not reproduce that, so it must not decide an outcome.</summary>
public sealed class MemoryShortageTests : WorkflowTest
{
    public MemoryShortageTests() => Shortages = 0;

    /// <summary>Gets or sets how many of the next allocations fail.</summary>
    static int Shortages { get; set; }

    [Fact]
    public async Task The_code_runs_again_without_repeating_its_steps()
    {
        Shortages = 2;

        Assert.Equal("charge", await ResultOfAsync(async (flow, _) => Allocate(await Note(flow, "charge"))));
        Assert.Equal(["charge"], Effects);
    }

    [Fact]
    public async Task A_replay_that_cannot_read_a_result_does_not_pause()
    {
        await StartAsync(async (flow, _) =>
        {
            var parcel = await flow.Step("pack", _ => Task.FromResult(new Parcel { Label = "book" }));
            await flow.WaitForSignal<Approved>();
            return parcel.Label;
        });
        Advance(60);
        Shortages = 1;
        await Run.SignalAsync(new Approved("ann"));

        Assert.Equal("book", await Run.GetResultAsync());
        Assert.Equal(0, Shortages);
    }

    [Fact]
    public async Task A_step_whose_result_could_not_be_stored_is_retried()
    {
        var label = await ResultOfAsync(async (flow, _) => (await flow.Step("pack", step =>
        {
            var parcel = new Parcel { Label = $"attempt {step.Attempt}" };
            if (step.Attempt == 1) Shortages = 1;
            return Task.FromResult(parcel);
        })).Label);

        Assert.Equal("attempt 2", label);
    }

    [Fact]
    public async Task A_call_is_retried()
    {
        Shortages = 1;

        Assert.Equal("done", await ResultOfAsync((flow, _) => flow.Call("call", _ => Task.FromResult(Allocate("done")))));
        Assert.Single(await EntriesAsync(WorkflowEntryType.AttemptFailed));
    }

    [Fact]
    public async Task A_valid_signal_is_not_rejected()
    {
        await StartAsync(async (flow, _) => (await flow.WaitForSignal<Parcel>()).Label);
        Advance(60);
        Shortages = 1;
        await SendAsync(Test, new SignalWorkflow { Name = "Parcel", Value = """{"Label":"book"}""" });
        Advance(60);

        Assert.Empty(await EntriesAsync(WorkflowEntryType.SignalRejected));
        Assert.Equal("book", await Run.GetResultAsync());
        Assert.Equal(0, Shortages);
    }

    [Fact]
    public async Task An_update_that_every_replay_applies_is_not_reported_as_failed()
    {
        await StartAsync(CountAsync);
        Shortages = 1;
        var failure = await Record.ExceptionAsync(() => Run.UpdateAsync(new Increment()));

        Assert.Equal(1, await Run.QueryAsync(new Total()));
        Assert.Null(failure);
    }

    [Fact]
    public async Task A_valid_request_is_not_reported_as_invalid()
    {
        await StartAsync(CountAsync);
        Shortages = 1;
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Run.QueryAsync(new Total()));

        Assert.Equal(ErrorCode.Overloaded, failure.Error);
        Assert.Equal(0, await Run.QueryAsync(new Total()));
    }

    [Fact]
    public async Task Code_that_never_fits_pauses_and_can_be_resumed()
    {
        Options.MaxRecoveries = 2;
        Shortages = 4;
        await StartAsync(async (flow, _) => Allocate(await Note(flow, "charge")));
        await AssertStopsAsync(WorkflowStatus.Paused, "run out of memory");
        Assert.Equal(1, Shortages);

        await Run.ResumeAsync();

        Assert.Equal("charge", await Run.GetResultAsync());
    }

    [Fact]
    public async Task A_signal_that_never_fits_pauses_its_instance_and_is_kept()
    {
        await StartAsync(async (flow, _) => (await flow.WaitForSignal<Parcel>()).Label);
        Shortages = int.MaxValue;
        await SendAsync(Test, new SignalWorkflow { Name = "Parcel", Value = """{"Label":"book"}""" });

        await AssertStopsAsync(WorkflowStatus.Paused, "run out of memory");
        Assert.Single((await Run.InspectAsync()).Signals);
    }

    static T Allocate<T>(T value)
    {
        if (Shortages == 0) return value;
        Shortages--;
        throw new InsufficientMemoryException();
    }

    static async Task<string> CountAsync(WorkflowContext flow, string input)
    {
        var total = 0;
        flow.OnUpdate((Increment _) => Task.FromResult(total += Allocate(1)));
        flow.OnQuery((Total _) => Allocate(total));
        await flow.WaitForSignal<Approved>();
        return input;
    }

    public sealed record Increment : IWorkflowUpdate<int>;

    public sealed record Total : IWorkflowQuery<int>;

    public sealed class Parcel
    {
        public string Label { get; set => field = Allocate(value); } = "";
    }
}
