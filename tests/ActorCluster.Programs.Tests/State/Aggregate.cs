namespace Programs.State;

public interface IOrder : IGrain
{
    Task Add(OrderLine[] lines);
    [ReadOnly] Task<Order> Get();
}

public sealed record OrderLine(string Sku, decimal Price);

public sealed class Order
{
    readonly List<OrderLine> _orderItems = [];

    public IReadOnlyList<OrderLine> Items => _orderItems.ToList();
    public decimal Total => _orderItems.Sum(line => line.Price);
    public int Revision { get; private set; }

    public void Add(OrderLine[] lines)
    {
        _orderItems.AddRange(lines);
        Revision++;
    }
}

public sealed class OrderGrain : Grain<Order>, IOrder
{
    public Task Add(OrderLine[] lines)
    {
        State.Add(lines);
        return Task.CompletedTask;
    }

    public Task<Order> Get() => Task.FromResult(State);
}

sealed class Aggregate : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var grain = run.Grain<IOrder>();
        if (!run.IsRestarted) await grain.Add([.. run.Items.Select(i => new OrderLine($"sample{i}", 0))]);
        foreach (var n in run.CallNumbers)
        {
            await grain.Add([new("book", 2)]);
            var order = await grain.Get();
            Assert.Equal((run.Size + n, 2m * n, n + 1), (order.Items.Count, order.Total, order.Revision));
        }
    }
}
