using System.Text.Json.Serialization;

namespace Programs.State;

public interface ISubscriptions : IGrain
{
    Task Open(List<Plan> plans);
    Task Use(int index);
    [ReadOnly] Task<Plan> PlanAt(int index);
}

[JsonDerivedType(typeof(Prepaid), "prepaid")]
[JsonDerivedType(typeof(Monthly), "monthly")]
public abstract class Plan;

public sealed class Prepaid : Plan
{
    public int Credits { get; set; }
}

public sealed class Monthly : Plan
{
    public DateOnly Renewal { get; set; }
}

public sealed class SubscriptionsState
{
    public List<Plan> Plans { get; set; } = [];
}

public sealed class SubscriptionsGrain : Grain<SubscriptionsState>, ISubscriptions
{
    public Task Open(List<Plan> plans) => Task.FromResult(State.Plans = plans);

    public Task Use(int index) => Task.FromResult(--((Prepaid)State.Plans[index]).Credits);

    public Task<Plan> PlanAt(int index) => Task.FromResult(State.Plans[index]);
}

sealed class DerivedPlans : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var subscriptions = run.Grain<ISubscriptions>();
        if (!run.IsRestarted) await subscriptions.Open([new Prepaid { Credits = 100 }, .. run.Items.Select(_ => new Monthly())]);
        foreach (var n in run.CallNumbers)
        {
            await subscriptions.Use(0);
            Assert.Equal(100 - n, Assert.IsType<Prepaid>(await subscriptions.PlanAt(0)).Credits);
        }
    }
}
