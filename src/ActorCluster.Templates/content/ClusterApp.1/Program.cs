using ActorCluster;
using ActorCluster.Grains;
using ClusterApp._1;

// The delegates of ContinueWith and Task.Factory.StartNew run one at a time with the rest of their grain's code.
[assembly: UseGrainScheduler]

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddActorCluster(builder.Configuration.GetSection("ActorCluster")).AddGrains();
builder.Services.AddHealthChecks().AddActorCluster();

var app = builder.Build();
app.MapGet("/carts/{id}", (string id, IGrainCaller grains) => grains.Cart(id).GetItems());
app.MapPost("/carts/{id}/{sku}", (string id, string sku, int count, IGrainCaller grains) => grains.Cart(id).Add(sku, count));
app.MapHealthChecks("/health/ready");
app.Run();
