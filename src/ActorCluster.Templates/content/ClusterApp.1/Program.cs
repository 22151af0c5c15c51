using ActorCluster;
using ClusterApp._1;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddActorCluster(builder.Configuration.GetSection("ActorCluster")).AddGrains();
builder.Services.AddHealthChecks().AddActorCluster();

var app = builder.Build();
app.MapGet("/carts/{id}", (string id, IGrainCaller grains) => grains.Cart(id).GetItems());
app.MapPost("/carts/{id}/{sku}", (string id, string sku, int count, IGrainCaller grains) => grains.Cart(id).Add(sku, count));
app.MapHealthChecks("/health/ready");
app.Run();
