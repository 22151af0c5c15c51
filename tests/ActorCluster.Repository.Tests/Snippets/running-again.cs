// The context of the snippets in docs/guides/running-again.md. Each comment stands for the snippet that contains its text.
public sealed record Entry(Guid Id, DateTimeOffset At, long Cents);

public interface IAccount : IGrain
{
    Task Withdraw(long cents);

    Task Deposit(long cents);
}

public interface ILedger : IGrain
{
    Task Book(Entry entry);
}

/*class OrderGrain*/

public interface IPlainOrder : IGrain
{
    Task Pay(string account, long cents);

    Task Refund(string account);
}

public sealed class PlainOrderGrain : Grain<OrderState>, IPlainOrder
{
    /*Task Refund*/

    /*new Entry*/
}

public interface IPaymentService
{
    Task ChargeAsync(long cents, string idempotencyKey, CancellationToken ct);
}

public interface IInvoice : IGrain
{
    Task Charge(long cents, CancellationToken ct);
}

public sealed class InvoiceState
{
    public bool IsPaid { get; set; }
}

/*class InvoiceGrain*/

static class Caller
{
    static async Task PayAsync(IGrainCaller grains, string paymentId)
    {
        /*grains.Once*/
    }

    static async Task ChargeAsync(IGrainCaller grains, CancellationToken ct)
    {
        /*var attempt*/
    }
}
