using ActorCluster.Grains;

namespace ActorCluster.Testing.Invoices;

/// <summary>The workload of WaitingHandlersTests: handlers that await another grain and an HTTP service.</summary>
public interface IInvoice : IGrain
{
    Task<int> NextNumber();

    Task Issue();

    /// <summary>Returns whether the invoice had been issued and is now paid.</summary>
    Task<bool> Pay(string serviceUrl, CancellationToken ct = default);
}

public sealed class Invoice
{
    public int Number { get; set; }

    public bool IsPaid { get; set; }
}

public sealed class InvoiceGrain : Grain<Invoice>, IInvoice
{
    static readonly HttpClient Http = new();

    public Task<int> NextNumber() => Task.FromResult(++State.Number);

    public async Task Issue() => State.Number = await Grains.Invoice("numbers").NextNumber();

    public async Task<bool> Pay(string serviceUrl, CancellationToken ct = default)
    {
        if (State.Number == 0) return false;
        using var response = await Http.PutAsync($"{serviceUrl}/charges/{Identity}", content: null, ct);
        State.IsPaid = response.IsSuccessStatusCode;
        return State.IsPaid;
    }
}
