namespace Market.Contracts;

public interface IJobs : IGrain
{
    ValueTask Add(OrderEvent job);

    IAsyncEnumerable<OrderEvent> Take(CancellationToken ct = default);

    [ReadOnly]
    IAsyncEnumerable<int> Count(int to, CancellationToken ct = default);
}
