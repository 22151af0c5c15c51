using System.Net;
using ActorCluster.Benchmarks.Systems;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>Runs a minimal API inside a node or a silo. Each request performs one grain call.</summary>
sealed class CustomerEndpoints(IPEndPoint endpoint, GrainCustomers customers) : WebServer(endpoint, app => Map(app, customers))
{
    static void Map(WebApplication app, GrainCustomers customers)
    {
        var routes = app.MapGroup("/customers/{customer}");
        routes.MapGet("/profile", async (int customer) => Results.Ok<object>(await customers.GetProfileAsync(customer)));
        routes.MapGet("/count", (int customer) => customers.CountPurchasesAsync(customer));
        routes.MapPost("/purchases", (int customer, Order order) => customers.AddPurchaseAsync(customer, order));
        routes.MapPost("/checkout", (int customer, Basket basket) => customers.CheckoutAsync(customer, basket));
    }
}
