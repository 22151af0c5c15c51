// The context of the snippets in docs/guides/workflow-retries.md. Each comment stands for the snippet that contains its text.
using ActorCluster;

/*record Trip*/

/*class GroupBooking*/

public interface ICards
{
    Task ChargeAsync(string id, long cents, CancellationToken ct);

    Task RefundAsync(string id, CancellationToken ct);
}

public interface IHotels
{
    Task BookAsync(string id, string hotel, CancellationToken ct);

    Task CancelAsync(string id, CancellationToken ct);
}

public sealed class DeclinedException : Exception;

static class Steps
{
    static async Task<string> ChargeAsync(WorkflowContext flow, ICards cards, long cents)
    {
        /*var patient*/
        /*Is<DeclinedException>*/
        /*var quick*/
        /*var race*/
        return "";
    }

    static async Task StartAsync(WorkflowContext flow, Trip trip)
    {
        /*start booking*/
    }
}
