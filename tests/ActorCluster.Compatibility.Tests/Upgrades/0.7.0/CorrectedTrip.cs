using ActorCluster.Workflows;

namespace ActorCluster.Tests.Upgrades.Release2c7ade7c;

/// <summary>
/// The corrected code of Data/0.7.0/StoredTrip.cs. The step that is still to run returns its result, and the earlier steps only replay.
/// </summary>
[Workflow("stored-trip")]
public sealed class StoredTrip : Workflow<TripPlan, string>
{
    int _total;

    public override async Task<string> RunAsync(WorkflowContext flow, TripPlan plan)
    {
        var booked = new List<string>();
        var itinerary = new Itinerary();
        var code = "none";
#pragma warning disable ACTOR057 // The history has the changes of these steps.
        await flow.Step("flight", _ =>
        {
            booked.Add("flight");
            code = "current";
            return Task.CompletedTask;
        });
        await flow.Step("seat", _ =>
        {
            itinerary.Seat = "17A";
            itinerary.Prices["flight"] = 100;
            _total += 100;
            return Task.CompletedTask;
        });
#pragma warning restore ACTOR057

        if (plan.Due is { } due) await flow.Delay(due);
        else await flow.WaitForSignal<TripApproval>();

        _total += await flow.Step("hotel", _ => Task.FromResult(1));
        booked.Add("hotel");
        return $"{string.Join('+', booked)} {code} {itinerary.Seat} {itinerary.Prices["flight"]} {_total}";
    }
}
