using System.Collections.Concurrent;
using ActorCluster.Workflows;
using Shop;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>Buys through the Shop's HTTP routes. Each customer buys once, leaves after a failed request, and pays with a card of their own.</summary>
/// <param name="grains">A client of the storage nodes, which fills the stock and reads the results.</param>
/// <param name="payments">The Shop's payment service.</param>
sealed class ShopLoad(IGrainCaller grains, PaymentService payments) : IApplicationLoad, IDisposable
{
    const int Skus = 7, InitialStock = 1_000_000, Price = 150;

    readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = WaitTimeout };
    readonly ConcurrentQueue<string> _failures = new();

    /// <summary>The number of requests of each customer that have succeeded.</summary>
    readonly ConcurrentDictionary<int, int> _acknowledged = new();

    readonly Lazy<Task> _filled = new(() => Task.WhenAll(
        Enumerable.Range(0, Skus).Select(sku => grains.Stock(SkuOf(sku)).FillAsync(new Delivery { Count = InitialStock, Cents = Price }))));

    readonly CancellationTokenSource _disposed = new();

    Task<List<string>>? _sales;
    int _customers;
    int _paid;

    public int Failures => _failures.Count;

    public async Task StepAsync(int caller, Func<Task<string>> route)
    {
        await _filled.Value;
        var customer = Interlocked.Increment(ref _customers);

        // The topic retains fewer events than a long run publishes, so it is read from the start.
        if (customer == 1) _sales = ReadSalesAsync();
        string[] paths =
        [
            .. LinesOf(customer).Select(line => $"carts/c{customer}/{line.Sku}?count={line.Count}"),
            $"carts/c{customer}/order", $"orders/{OrderOf(customer)}/payment?card={OrderOf(customer)}",
        ];
        var done = 0;
        while (done < paths.Length && await PostAsync($"http://{await route()}/{paths[done]}")) done++;
        _acknowledged[customer] = done;
    }

    public Task ProbeAsync() => grains.Order("probe").GetAsync();

    public async Task VerifyAsync()
    {
        var orders = new ConcurrentBag<OrderState>();
        await Parallel.ForEachAsync(_acknowledged.Keys, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (customer, _) =>
        {
            if (await SettleAsync(customer) is { } order) orders.Add(order);
        });
        _paid = orders.Count;
        Assert.NotEmpty(orders);
        Assert.Equal(orders.Select(order => (order.Id, order.Cents)).Order(), payments.Charges.Select(charge => (charge.Card, charge.Cents)).Order());
        for (var sku = 0; sku < Skus; sku++)
        {
            var sold = orders.SelectMany(order => order.Lines).Where(line => line.Sku == SkuOf(sku)).Sum(line => line.Count);
            Assert.Equal(InitialStock - sold, (await grains.Stock(SkuOf(sku)).FillAsync(new Delivery { Cents = Price })).Count);
        }

        // All workflows have ended, so an event without an ID marks the end of the sales.
        await grains.PublishAsync(OrderWorkflow.Sales, new OrderState { Status = Status.Paid });
        Assert.Equal(orders.Select(order => order.Id).Order(), (await _sales!.WaitAsync(Soon)).Order());
    }

    public override string ToString() => $"{_customers} customers, {_paid} verified orders, failed requests: [{string.Join("; ", _failures)}]";

    public void Dispose()
    {
        _disposed.Cancel();
        _disposed.Dispose();
        _http.Dispose();
    }

    static string SkuOf(int number) => $"sku{number % Skus}";

    static string OrderOf(int customer) => $"c{customer}-1";

    static Line[] LinesOf(int customer) =>
        [new() { Sku = SkuOf(customer), Count = 1 + (customer % 3) }, new() { Sku = SkuOf(customer + 1), Count = 1 }];

    async Task<List<string>> ReadSalesAsync()
    {
        var sales = grains.ReadTopicAsync(OrderWorkflow.Sales, from: 1, _disposed.Token);
        return await sales.Select(sale => OrderState.Parser.ParseFrom(sale.Message).Id).TakeWhile(id => id.Length > 0).ToListAsync();
    }

    /// <summary>Waits until a customer's order is paid and returns it, or returns null if the customer's checkout did not happen.</summary>
    async Task<OrderState?> SettleAsync(int customer)
    {
        var (id, lines) = (OrderOf(customer), LinesOf(customer));
        var (hasOrdered, hasPaid) = (_acknowledged[customer] > lines.Length, _acknowledged[customer] > lines.Length + 1);
        var order = await grains.Order(id).GetAsync();
        if (order.Status == Status.None)
        {
            Assert.False(hasOrdered, $"The order {id} is acknowledged but lost.");
            return null;
        }

        // A card is also needed again after a charge that was refunded because none of its attempts was confirmed.
        var (run, cards) = (grains.Workflow<OrderWorkflow>(id), hasPaid ? 1 : 0);
        await UntilAsync(
            async () =>
            {
                order = await grains.Order(id).GetAsync();
                if (order.Status != Status.Open) return true;
                if (cards > order.Declined) return false;
                cards++;
                var error = await Record.ExceptionAsync(() => run.SignalAsync(new Card { Number = id }));

                // The signal of a failed request may have arrived after all, and ended the workflow.
                Assert.True(error is null || (await grains.Order(id).GetAsync()).Status == Status.Paid, error?.ToString());
                return false;
            },
            () => order.ToString());
        Assert.Equal(Status.Paid, await run.GetResultAsync(Soon));
        Assert.Equal(lines, order.Lines);
        Assert.Equal((Status.Paid, lines.Sum(line => line.Count) * (long)Price), (order.Status, order.Cents));
        return order;
    }

    async Task<bool> PostAsync(string url)
    {
        try
        {
            // Without a body, HttpClient resends a request whose connection closes.
            using var content = new ByteArrayContent([]);
            using var response = await _http.PostAsync(url, content);
            if (response.IsSuccessStatusCode) return true;
            var failure = $"{url}: {(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
            Assert.True((int)response.StatusCode == 503, $"A valid request was rejected: {failure}");
            _failures.Enqueue(failure);
        }
        catch (HttpRequestException e)
        {
            _failures.Enqueue($"{url}: {e.HttpRequestError}");
        }

        return false;
    }
}
