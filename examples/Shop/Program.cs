using System.Text.Json.Serialization;
using ActorCluster;
using ActorCluster.Links.Http;
using ActorCluster.Workflows;
using Shop;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddActorCluster(builder.Configuration.GetSection("ActorCluster")).AddGrains().AddWorkflows();
builder.Services.AddHttpClient<Payments>(
    http => (http.BaseAddress, http.Timeout) = (new Uri(builder.Configuration["Payments"]!), TimeSpan.FromSeconds(2)));
builder.Services.ConfigureHttpJsonOptions(json => json.SerializerOptions.Converters.Add(new JsonStringEnumConverter()));
builder.Services.AddProblemDetails(
    problems => problems.CustomizeProblemDetails = problem => problem.ProblemDetails.Detail = problem.Exception?.Message);
var app = builder.Build();
app.UseOriginCheck();
app.UseExceptionHandler(new ExceptionHandlerOptions { StatusCodeSelector = Errors.StatusOf });

app.MapPost(
    "/stock/{sku}",
    (string sku, int count, long cents, IGrainCaller grains) => grains.Stock(sku).FillAsync(new Delivery { Count = count, Cents = cents }));
app.MapPost(
    "/carts/{customer}/{sku}",
    (string customer, string sku, int? count, IGrainCaller grains) => grains.Cart(customer).AddAsync(new Line { Sku = sku, Count = count ?? 1 }));
app.MapPost("/carts/{customer}/order", (string customer, IGrainCaller grains) => grains.Cart(customer).CheckOutAsync());
app.MapGet("/orders/{id}", (string id, IGrainCaller grains) => grains.Order(id).GetAsync());
app.MapPost("/orders/{id}/payment", async (string id, string card, IGrainCaller grains) =>
{
    var order = await grains.Order(id).GetAsync();
    if (order.Status != Status.Open) return Results.Conflict(order);
    await grains.Workflow<OrderWorkflow>(id).SignalAsync(new Card { Number = card });
    return Results.Accepted();
});
app.MapGet("/sales", (IGrainCaller grains, CancellationToken ct) => TypedResults.ServerSentEvents(
    grains.ReadTopicAsync(OrderWorkflow.Sales, from: 1, ct).Select(sale => OrderState.Parser.ParseFrom(sale.Message))));

// The node's own endpoints: /cluster/health for Kubernetes, /cluster/metrics, /cluster/dashboard …
// Outside Development, a caller without one of the cluster's tokens gets no data from them.
app.MapGroup("/cluster").MapActorCluster();

// A stub payment service: it accepts one card number and fails every other request.
var asked = 0;
app.MapPut(
    "/payments/charges/{id}",
    (Charge charge) => Results.StatusCode(Interlocked.Increment(ref asked) % 2 == 1 ? 503 : charge.Card == "4242" ? 200 : 402));
app.MapDelete("/payments/charges/{id}", () => Results.Ok());
app.Run();

sealed record Charge(string Card, long Cents);
