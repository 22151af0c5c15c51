using System.Net;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;
using ActorCluster.Workflows;
using Shop;

namespace ActorCluster.Processes.Tests;

/// <summary>Tests the orders of the Shop example in virtual time.</summary>
public sealed class ShopTests
{
    [Theory]
    [InlineData(ErrorCode.NoQuorum, ErrorCode.None, 503)]
    [InlineData(ErrorCode.GrainFailed, ErrorCode.NoQuorum, 503)]
    [InlineData(ErrorCode.GrainFailed, ErrorCode.None, 400)]
    [InlineData(ErrorCode.Refused, ErrorCode.None, 400)]
    public void A_customer_is_not_blamed_when_a_grain_could_not_reach_another(ErrorCode code, ErrorCode cause, int status) =>
        Assert.Equal(status, Errors.StatusOf(new GrainCallException(new Failure { Code = code, Cause = cause })));

    [Fact]
    public async Task An_unpaid_order_expires_after_half_an_hour_and_its_goods_stay_in_stock()
    {
        using var payments = new FakePayments();
        using var test = await ShopWithCartAsync(payments);
        var order = await test.Cart("alice").CheckOutAsync();
        Assert.Equal((Status.Open, 3600), (order.Status, order.Cents));
        test.Deliver();

        test.Advance(TimeSpan.FromMinutes(29));
        Assert.Equal(2, await BooksAsync(test));
        test.Restart();
        test.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(Status.Expired, (await test.Order(order.Id).GetAsync()).Status);
        Assert.Equal(5, await BooksAsync(test));
    }

    [Fact]
    public async Task A_charge_with_an_unknown_outcome_is_canceled_before_the_order_expires()
    {
        using var payments = new FakePayments { Response = HttpStatusCode.ServiceUnavailable };
        using var test = await ShopWithCartAsync(payments);
        var run = await CheckOutAsync(test);
        await run.SignalAsync(new Card { Number = "4242" });
        test.Advance(TimeSpan.FromHours(1));
        Assert.Equal(Status.Open, (await test.Order(run.Id).GetAsync()).Status);

        payments.Response = HttpStatusCode.OK;
        Assert.Equal(Status.Expired, await run.GetResultAsync());
        Assert.Equal([HttpMethod.Put, HttpMethod.Delete], payments.Requests.Select(request => request.Method).Distinct());
        Assert.Single(payments.Requests.DistinctBy(request => request.Url));
        Assert.Equal(5, await BooksAsync(test));
    }

    [Fact]
    public async Task Canceling_an_order_during_its_charge_refunds_and_restocks()
    {
        using var payments = new FakePayments { Response = HttpStatusCode.ServiceUnavailable };
        using var test = await ShopWithCartAsync(payments);
        var run = await CheckOutAsync(test);
        await run.SignalAsync(new Card { Number = "4242" });
        test.Advance(TimeSpan.FromSeconds(10));
        await run.CancelAsync();

        payments.Response = HttpStatusCode.OK;
        await Assert.ThrowsAsync<WorkflowResultException>(() => run.GetResultAsync());
        Assert.Equal(HttpMethod.Delete, payments.Requests[^1].Method);
        Assert.Equal(5, await BooksAsync(test));
    }

    [Fact]
    public async Task After_a_declined_card_another_one_is_charged_once()
    {
        using var payments = new FakePayments { Response = HttpStatusCode.PaymentRequired };
        using var test = await ShopWithCartAsync(payments);
        var run = await CheckOutAsync(test);
        await run.SignalAsync(new Card { Number = "1111" });
        test.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(1, (await test.Order(run.Id).GetAsync()).Declined);

        payments.Response = HttpStatusCode.ServiceUnavailable;
        await run.SignalAsync(new Card { Number = "4242" });
        await run.SignalAsync(new Card { Number = "4242" });
        test.Restart();
        payments.Response = HttpStatusCode.OK;
        Assert.Equal(Status.Paid, await run.GetResultAsync());
        Assert.Equal(2, payments.Requests.Distinct().Count());
        Assert.Equal(2, await BooksAsync(test));
    }

    [Fact]
    public async Task An_item_that_is_out_of_stock_leaves_the_cart_and_the_stock_unchanged()
    {
        using var payments = new FakePayments();
        using var test = await ShopWithCartAsync(payments);
        await test.Cart("alice").AddAsync(new Line { Sku = "pen", Count = 1 });
        var error = await Assert.ThrowsAsync<GrainCallException>(() => test.Cart("alice").CheckOutAsync());
        Assert.Contains("pen is out of stock", error.Message, StringComparison.Ordinal);
        Assert.Equal(5, await BooksAsync(test));

        await test.Stock("pen").FillAsync(new Delivery { Count = 1, Cents = 100 });
        Assert.Equal(3700, (await test.Cart("alice").CheckOutAsync()).Cents);
    }

    /// <summary>Creates a shop with five books, three of which are in Alice's cart.</summary>
    static async Task<GrainTest> ShopWithCartAsync(FakePayments service)
    {
        var payments = new Payments(new HttpClient(service) { BaseAddress = new Uri("http://payments/") });
        var test = GrainTest.OfKinds((kinds, _) => kinds
            .Add<CartGrain>("cart").Add<OrderGrain>("order").Add<StockGrain>("stock").AddWorkflows(() => new OrderWorkflow(payments)));
        await test.Stock("book").FillAsync(new Delivery { Count = 5, Cents = 1200 });
        await test.Cart("alice").AddAsync(new Line { Sku = "book", Count = 2 });
        await test.Cart("alice").AddAsync(new Line { Sku = "book", Count = 1 });
        return test;
    }

    static async Task<IWorkflowHandle<OrderWorkflow>> CheckOutAsync(GrainTest test)
    {
        var order = await test.Cart("alice").CheckOutAsync();
        test.Deliver();
        return test.Workflow<OrderWorkflow>(order.Id);
    }

    static async Task<int> BooksAsync(GrainTest test) => (await test.Stock("book").FillAsync(new Delivery { Cents = 1200 })).Count;

    sealed class FakePayments : HttpMessageHandler
    {
        public HttpStatusCode Response { get; set; } = HttpStatusCode.OK;

        public List<(HttpMethod Method, Uri? Url)> Requests { get; } = [];

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Requests.Add((request.Method, request.RequestUri));
            return Task.FromResult(new HttpResponseMessage(Response));
        }
    }
}
