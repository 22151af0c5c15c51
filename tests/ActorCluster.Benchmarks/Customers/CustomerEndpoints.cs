using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>Runs a minimal API inside a node or a silo. Each request performs one grain call.</summary>
sealed class CustomerEndpoints : IHostedService, IAsyncDisposable
{
    readonly WebApplication _app;

    public CustomerEndpoints(IPEndPoint endpoint, GrainCustomers customers)
    {
        var builder = WebApplication.CreateSlimBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(endpoint);

            // The callers' connections are idle while other systems start and run.
            kestrel.Limits.KeepAliveTimeout = TimeSpan.FromDays(1);
        });
        _app = builder.Build();
        var routes = _app.MapGroup("/customers/{customer}");
        routes.MapGet("/profile", async (int customer) => Results.Ok<object>(await customers.GetProfileAsync(customer)));
        routes.MapGet("/count", (int customer) => customers.CountPurchasesAsync(customer));
        routes.MapPost("/purchases", (int customer, Order order) => customers.AddPurchaseAsync(customer, order));
        routes.MapPost("/checkout", (int customer, Basket basket) => customers.CheckoutAsync(customer, basket));
    }

    public Task StartAsync(CancellationToken cancellationToken) => _app.StartAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => _app.StopAsync(cancellationToken);

    public ValueTask DisposeAsync() => _app.DisposeAsync();
}
