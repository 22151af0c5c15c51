// The context of the snippets in docs/guides/messages.md. Each comment stands for the snippet that contains its text.
using System.Net.Http;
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

public interface IOrder : IGrain
{
    Task Place();

    Task Pay();

    Task Expire();
}

public sealed class OrderState
{
    public bool IsPaid { get; set; }

    public int Ticks { get; set; }
}

public sealed class OrderGrain : Grain<OrderState>, IOrder
{
    /*CancelReminder*/

    /*StartTimer*/

    public Task Expire() => Task.CompletedTask;
}

public interface IDownload : IGrain
{
    Task Start(string url);

    Task<string?> GetResult();
}

public sealed class DownloadState
{
    public string? Text { get; set; }
}

public sealed class DownloadGrain(HttpClient http) : Grain<DownloadState>, IDownload
{
    /*RunInBackground*/
}

/*interface IPageViews*/
