// The context of the snippets in docs/guides/push.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using ActorCluster.Grains;

public interface IRoom : IGrain
{
    Task Join(IViewer viewer);

    Task Say(string user, string text);
}

public interface ISales : IGrain;

public interface ICustomerSales : IGrain;

public sealed class SalesState
{
    public decimal Total { get; set; }
}

/*interface IViewer*/
/*record OrderPlaced*/
/*class CustomerSalesGrain*/

public sealed record BrokerRecord(ulong Offset, string Customer, OrderPlaced Order);

public interface IBroker
{
    string CreatedAt { get; }

    IAsyncEnumerable<BrokerRecord[]> ReadAsync(ulong from, CancellationToken ct);
}

static class Clients
{
    static async Task RunAsync(IGrainCaller grains, IViewer viewer, IBroker broker, CancellationToken ct)
    {
        /*var room*/
        /*grains.SubscribeAsync*/
        /*var orders*/
        /*var source*/
    }
}
