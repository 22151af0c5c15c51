// The context of the snippets in docs/reference/second-runs.md. Each comment stands for the snippet that contains its text.
using ActorCluster;
using ActorCluster.Grains;
using ActorCluster.Protocol;

public interface IAccount : IGrain
{
    Task Withdraw(long cents);

    Task Deposit(long cents);
}

public interface IOrder : IGrain
{
    Task Pay(string account, long cents);
}

public sealed record OrderState
{
    public long PaidCents { get; set; }

    public bool IsRefunded { get; set; }
}

public sealed class OrderGrain : Grain<OrderState>, IOrder
{
    /*commits together with IsRefunded*/
}

public interface IBank
{
    Task TransferAsync(long cents, string reference);
}

/*class PayoutGrain*/

/*interface IScoreboard*/
