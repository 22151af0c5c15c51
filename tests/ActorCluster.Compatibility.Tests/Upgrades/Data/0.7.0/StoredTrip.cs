using ActorCluster.Workflows;

namespace ActorCluster.Tests.Upgrades.Release2c7ade7c;

/// <summary>The code that the release runs. Its steps change a variable, a list, a property, a dictionary and a field.</summary>
[Workflow("stored-trip")]
public sealed class StoredTrip : Workflow<TripPlan, string>
{
    int _total;

    public override async Task<string> RunAsync(WorkflowContext flow, TripPlan plan)
    {
        var booked = new List<string>();
        var itinerary = new Itinerary();
        var code = "none";
#pragma warning disable ACTOR057 // The release records these changes.
        await flow.Step("flight", _ =>
        {
            booked.Add("flight");
            code = "release";
            return Task.CompletedTask;
        });
        await flow.Step("seat", _ =>
        {
            itinerary.Seat = "17A";
            itinerary.Prices["flight"] = 100;
            _total += 100;
            return Task.CompletedTask;
        });

        if (plan.Due is { } due) await flow.Delay(due);
        else await flow.WaitForSignal<TripApproval>();

        await flow.Step("hotel", _ =>
        {
            booked.Add("hotel");
            _total += 1;
            return Task.CompletedTask;
        });
#pragma warning restore ACTOR057
        return $"{string.Join('+', booked)} {code} {itinerary.Seat} {itinerary.Prices["flight"]} {_total}";
    }
}
