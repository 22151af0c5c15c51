using System.Text.Json.Serialization;

namespace Programs.Caches;

public interface IInvoice : IGrain
{
    Task<decimal> Add(decimal[] amounts);
    [ReadOnly] Task<decimal> Total();
}

public sealed class InvoiceState
{
    [NonSerialized] decimal _total;
    bool _isSummed;

    public List<decimal> Amounts { get; set; } = [];

    [JsonIgnore]
    public decimal Total
    {
        get
        {
            if (!_isSummed) _total = Amounts.Sum();
            _isSummed = true;
            return _total;
        }
    }

    public void Add(decimal[] amounts)
    {
        Amounts.AddRange(amounts);
        _isSummed = false;
    }
}

public sealed class InvoiceGrain : Grain<InvoiceState>, IInvoice
{
    public Task<decimal> Add(decimal[] amounts)
    {
        State.Add(amounts);
        return Total();
    }

    public Task<decimal> Total() => Task.FromResult(State.Total);
}

sealed class SummedFlag : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var invoice = run.Grain<IInvoice>();
        if (!run.IsRestarted) await invoice.Add([.. run.Items.Select(_ => 1m)]);
        foreach (var n in run.CallNumbers)
        {
            Assert.Equal(run.Size + 42 * (n - 1), await invoice.Total());
            Assert.Equal(run.Size + 42 * n, await invoice.Add([42]));
        }
    }
}
