using ActorCluster.Simulation.Grains;
using ActorCluster.Workflows.Wire;

namespace ActorCluster.Workflows.Tests;

/// <summary>Sends the requests of programs that do not have the workflow's classes.</summary>
public sealed class JsonRequestTests : WorkflowTest
{
    [Theory]
    [InlineData("""{"day":1}""", "has no property 'day'")]
    [InlineData("""{"Day":1,"Guest":null}""", "non-nullable")]
    [InlineData("""{"Day":1}""", "Booking.Guest is missing")]
    [InlineData("""{"Day":""", "invalid input")]
    public async Task An_input_is_checked_and_compared_by_its_value(string wrong, string reason)
    {
        using var test = GrainTest.OfKinds((kinds, _) => kinds.AddWorkflows(() => new Visit()));
        await AssertRefusedAsync(reason, () => SendAsync(test, new StartWorkflow { Input = wrong }));

        await SendAsync(test, new StartWorkflow { Input = """ { "Guest": "Zoë", "Day": "friday" } """ });
        await test.Workflow<Visit>("a").StartAsync(new Booking(DayOfWeek.Friday, "Zoë"));

        Assert.Equal(new Booking(DayOfWeek.Friday, "Zoë"), await test.Workflow<Visit>("a").GetResultAsync());
    }

    [Fact]
    public async Task A_signal_that_does_not_fit_stays_in_the_history_and_the_wait_continues()
    {
        await StartAsync(async (flow, _) => (await flow.WaitForSignal<Approved>()).By);
        await AssertRefusedAsync("invalid value", () => SendAsync(Test, new SignalWorkflow { Name = "Approved", Value = "{" }));
        await SendAsync(Test, new SignalWorkflow { Name = "Approved", Value = """{"Name":"bob"}""" });
        await SendAsync(Test, new SignalWorkflow { Name = "approved", Value = """{"By":"ann"}""" });

        Assert.Equal("ann", await Run.GetResultAsync());
        Assert.Equal("""{"Name":"bob"}""", Assert.Single(await EntriesAsync(WorkflowEntryType.SignalRejected)).Value);
    }

    [Fact]
    public async Task A_caller_cannot_send_the_requests_of_instances()
    {
        await ResultOfAsync(Code);

        await AssertRefusedAsync("only a workflow", () => SendAsync(Test, new SettleOperation()));
        await AssertRefusedAsync("only a workflow", () => SendAsync(Test, new StopOperations()));
        await AssertRefusedAsync("has not expired", () => SendAsync(Test, new ExpireWorkflow()));
    }

    [Theory]
    [InlineData(typeof(Status), typeof(WorkflowStatus))]
    [InlineData(typeof(EntryType), typeof(WorkflowEntryType))]
    [InlineData(typeof(OperationKind), typeof(WorkflowOperationKind))]
    public void A_public_enum_has_the_stored_numbers(Type stored, Type shown) => Assert.Equal(Enum.GetNames(stored), Enum.GetNames(shown));

    public sealed record Booking(DayOfWeek Day, string Guest);

    [Workflow("main")]
    sealed class Visit : Workflow<Booking, Booking>
    {
        public override Task<Booking> RunAsync(WorkflowContext flow, Booking input) => Task.FromResult(input);
    }
}
