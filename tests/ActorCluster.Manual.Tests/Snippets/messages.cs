// The context of the snippets in docs/guides/messages.md. Each comment stands for the snippet that contains its text.
using ActorCluster;

/*class InvoiceGrain*/

public interface IInvoice : IGrain
{
    Task Charge(string account, long cents);
    Task Report() => Task.CompletedTask;
}

public interface IAccount : IGrain
{
    Task Withdraw(long cents);
}

public sealed class InvoiceState
{
    public long Total { get; set; }
}
