using ActorCluster.Grains;
using ActorCluster.Workflows;

namespace ActorCluster.Testing;

public sealed record Shipment(string Item, int Boxes = 1);

public sealed record Delivered(string By);

/// <summary>Has parallel steps, failed attempts, a child and a wait of 90 days, for the tests of the operator tools.</summary>
[Workflow("shipment")]
public sealed class ShipmentWorkflow : Workflow<Shipment, Delivered>
{
    /// <summary>An instance with this many boxes pauses, because its history exceeds the limit.</summary>
    public const int TooManyBoxes = 400;

    static readonly StepOptions Quick = new() { RetryDelay = TimeSpan.FromMilliseconds(20) };

    public static void AddTo(GrainKinds kinds) =>
        kinds.AddWorkflows(new WorkflowOptions { MaxHistoryEntries = 600 }, () => new ShipmentWorkflow(), () => new LabelWorkflow());

    public static Task UntilWaitingAsync(IWorkflowHandle run) =>
        UntilAsync(() => run.GetHistoryAsync(), history => history.Entries is [.., { Name: nameof(Delivered) }]);

    public override async Task<Delivered> RunAsync(WorkflowContext flow, Shipment input)
    {
        await Task.WhenAll(Enumerable.Range(1, input.Boxes).Select(box => flow.Step("pack", _ => Task.FromResult(box))));
        await flow.Step("book", step => step.Attempt < 3 ? throw new IOException($"No truck takes {input.Item}.") : Task.FromResult("T-7"), Quick);
        await flow.Child<LabelWorkflow>().RunAsync(input.Item);
        await flow.Delay(TimeSpan.FromMilliseconds(10));
        var delivered = await flow.WaitForSignal<Delivered>(TimeSpan.FromDays(90));
        return delivered is { By.Length: > 0 } ? delivered : throw new InvalidOperationException($"{input.Item} was lost.");
    }
}

/// <summary>Returns its input.</summary>
[Workflow("label")]
public sealed class LabelWorkflow : Workflow<string, string>
{
    public override Task<string> RunAsync(WorkflowContext flow, string input) => flow.Step("print", _ => Task.FromResult(input));
}
