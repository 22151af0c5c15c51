namespace Market.Workflows;

/// <summary>Version 1 after a patch. Market.UnitTests has the code before that patch.</summary>
[Workflow("shipping")]
public sealed class Shipping : Workflow<string, string>
{
    public override async Task<string> RunAsync(WorkflowContext flow, string parcel)
    {
        await flow.WaitForKeyedSignal<Approved>("packed");
        if (flow.Patched("insurance")) parcel = await flow.Step("insure", _ => Task.FromResult($"insured {parcel}"));
        flow.SetStatus("packed");
        await flow.WaitForKeyedSignal<Approved>("paid");
        return $"{parcel} by road";
    }
}

[Workflow("shipping", Version = 2)]
public sealed class AirShipping : Workflow<string, string>
{
    public override async Task<string> RunAsync(WorkflowContext flow, string parcel)
    {
        if (flow.Patched("tracking")) parcel = await flow.Step("track", _ => Task.FromResult($"tracked {parcel}"));
        return $"{parcel} by air";
    }
}
