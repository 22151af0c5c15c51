namespace ActorCluster.Workflows.Tests;

public sealed class RetryTests : WorkflowTest
{
    static bool _isFixed;

    public RetryTests() => _isFixed = false;

    [Theory]
    [InlineData(WorkflowOperationKind.Step)]
    [InlineData(WorkflowOperationKind.Call)]
    [InlineData(WorkflowOperationKind.Child)]
    public async Task A_retry_runs_only_the_failed_shipment_and_bills_no_one_again(WorkflowOperationKind kind)
    {
        ChildCode = async (flow, item) => await Note(flow, $"pack {item}") + await ShipAsync(flow, item, WorkflowOperationKind.Step);
        await StartAsync(async (flow, _) => $"{(await Task.WhenAll(Enumerable.Range(1, 6).Select(async item =>
        {
            await ShipAsync(flow, $"{item}", kind);
            return await Note(flow, $"bill {item}");
        }))).Length}");
        await AssertStopsAsync(WorkflowStatus.Failed);
        await Run.RetryAsync();
        await AssertStopsAsync(WorkflowStatus.Failed);
        _isFixed = true;

        await Run.RetryAsync();

        Assert.Equal("6", await Run.GetResultAsync());
        Assert.Distinct(Effects);
        Assert.Equal(6, Effects.Count(effect => effect.StartsWith("bill", StringComparison.Ordinal)));
        WorkflowReplay.Verify(await Run.GetHistoryAsync(), new Scripted(Code));
        await AssertRefusedAsync("only a failed instance", () => Run.RetryAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_failure_to_which_the_code_has_reacted_is_not_retried(bool failsLater)
    {
        await StartAsync(async (flow, _) =>
        {
            try
            {
                return await ShipAsync(flow, "2", WorkflowOperationKind.Step);
            }
            catch (WorkflowOperationException)
            {
                await Note(flow, "refund");
                if (!failsLater) throw;
            }

            return await flow.Step("mail", _ => _isFixed ? NoteAsync("mail") : throw new IOException(), NoRetries);
        });
        await AssertStopsAsync(WorkflowStatus.Failed);
        _isFixed = true;

        await Run.RetryAsync();

        if (failsLater) await Run.GetResultAsync();
        else await AssertStopsAsync(WorkflowStatus.Failed, "The retry has run nothing");
        Assert.Equal(failsLater ? ["refund", "mail"] : ["refund"], Effects);
    }

    Task<string> ShipAsync(WorkflowContext flow, string item, WorkflowOperationKind kind) => kind switch
    {
        WorkflowOperationKind.Step =>
            flow.Step("ship", _ => item == "2" && !_isFixed ? throw new IOException() : NoteAsync($"ship {item}"), NoRetries),
        WorkflowOperationKind.Call => flow.Call("ship", async grains => $"{await grains.Ledger(item).Add(item == "2" && !_isFixed ? "" : item)}"),
        _ => flow.Child<ScriptedChild>().RunAsync(item),
    };

    [Fact]
    public async Task A_failure_that_has_canceled_a_child_cannot_be_retried()
    {
        ChildCode = async (flow, _) => (await flow.WaitForSignal<Approved>()).By;
        await StartAsync(async (flow, input) =>
        {
            var child = flow.Child<ScriptedChild>().RunAsync(input);
            await flow.Step("ship", _ => Task.FromException(new TimeoutException()), NoRetries);
            return await child;
        });
        await AssertStopsAsync(WorkflowStatus.Failed);

        await AssertRefusedAsync("restart it from operation 1", () => Run.RetryAsync());
    }
}
