using ActorCluster.Grains;
using ActorCluster.Workflows;

namespace ActorCluster.Testing.Claims;

public sealed record Verdict(int Amount);

/// <summary>Files a claim in a register, waits for a verdict, and returns the claim's number, its place in the register and the amount.</summary>
[Workflow("claim")]
public class Claim : Workflow<int, int[]>
{
    public const int Registers = 100;

    public override async Task<int[]> RunAsync(WorkflowContext flow, int input)
    {
        var number = await flow.Step("check", async step =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20), step.CancellationToken);
            return step.Attempt == 1 && input % 10 == 0 ? throw new IOException("The service is busy.") : input;
        });
        var place = await flow.Call("file", grains => grains.ClaimRegister($"{number % Registers}").File(number));
        await flow.Delay(TimeSpan.FromSeconds(2));
        return [number, place, (await flow.WaitForSignal<Verdict>()).Amount];
    }
}

[Workflow("claim", Version = 2)]
public sealed class AuditedClaim : Claim
{
    public override async Task<int[]> RunAsync(WorkflowContext flow, int input) =>
        await base.RunAsync(flow, await flow.Step("audit", _ => Task.FromResult(input)));
}

public interface IClaimRegister : IGrain
{
    Task<int> File(int claim);

    [ReadOnly]
    Task<List<int>> Claims();
}

public sealed class ClaimRegisterState
{
    public List<int> Claims { get; set; } = [];
}

public sealed class ClaimRegisterGrain : Grain<ClaimRegisterState>, IClaimRegister
{
    public Task<int> File(int claim)
    {
        State.Claims.Add(claim);
        return Task.FromResult(State.Claims.Count - 1);
    }

    public Task<List<int>> Claims() => Task.FromResult(State.Claims);
}
