using System.Collections.Concurrent;
using System.Net;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Commands;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Processes.Tests;

/// <summary>Runs the Shop example with a payment service that fails at first.</summary>
public sealed class ShopProcessTests
{
    [Fact]
    public async Task A_purchase_succeeds_although_the_first_payment_fails()
    {
        var charges = new ConcurrentQueue<string>();
        await using var payments = await PaymentService.StartAsync(charge: (string id) =>
        {
            charges.Enqueue(id);
            return Results.StatusCode(charges.Count == 1 ? 503 : 200);
        });

        var (url, node) = ($"http://127.0.0.1:{Ports.Take()}", Ports.TakeAddress());
        using var shop = Example.Start(
            "Shop",
            $"--contentRoot={Path.GetDirectoryName(Example.Dll("Shop"))}",
            $"--Urls={url}",
            $"--Payments={payments.Url}",
            $"--ActorCluster:Listen={node}",
            $"--ActorCluster:Seeds={node}",
            "--ActorCluster:DataDirectory=memory:");
        using var http = new HttpClient { BaseAddress = new Uri(url) };
        await Eventually.HoldsAsync(
            SplitCluster.Patience,
            async () => await StatusAsync("stock/book?count=5&cents=1200") is HttpStatusCode.OK ? null : "the shop does not respond",
            shop.Log,
            backsOff: true);
        Assert.Equal(HttpStatusCode.OK, await StatusAsync("carts/alice/book?count=2"));
        Assert.Equal(HttpStatusCode.BadRequest, await StatusAsync("carts/alice/book?count=0"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync("carts/alice/order"));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync("carts/bob/pen"));
        Assert.Equal(HttpStatusCode.BadRequest, await StatusAsync("carts/bob/order"));
        Assert.Equal(HttpStatusCode.Conflict, await StatusAsync("orders/bob-1/payment?card=1"));
        Assert.Equal(HttpStatusCode.Accepted, await StatusAsync("orders/alice-1/payment?card=1"));

        const string Paid = "\"id\":\"alice-1\",\"status\":\"Paid\"";
        using var sales = new StreamReader(await http.GetStreamAsync("sales"));
        Assert.Contains(Paid, await sales.ReadLineAsync().WaitAsync(ProcessCluster.Patience), StringComparison.Ordinal);
        Assert.Contains(Paid, await http.GetStringAsync("orders/alice-1"), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Conflict, await StatusAsync("orders/alice-1/payment?card=1"));
        Assert.True(charges.Count > 1, "The failed charge was not retried.");
        Assert.Single(charges.Distinct());

        async Task<HttpStatusCode?> StatusAsync(string path)
        {
            try
            {
                using var response = await http.PostAsync(path, null);
                return response.StatusCode;
            }
            catch (HttpRequestException)
            {
                return null;
            }
        }
    }
}
