using ActorCluster.Grains;
using ActorCluster.Tables.Typed;
using ActorCluster.Workflows;
using Market.Checks;
using Market.Contracts;
using Market.Grains;
using Market.Host;
using Market.Workflows;

SkuConverter.Register();

var builder = WebApplication.CreateBuilder(args);
builder.Services
    .AddHostedService<WarmUp>()
    .AddActorCluster(builder.Configuration.GetSection("ActorCluster"))
    .AddGrains(typeof(CartGrain).Assembly)
    .AddGrain<Lamp>("lamp")
    .AddGrain<CacheGrain<Address>>()
    .AddGrain<PinnedGrain>(new GrainKindOptions { Placement = new LastNode() })
    .AddGrain<WalletGrain>(new GrainKindOptions()
        .MigrateFrom<WalletV0, WalletV1>(0, old => new() { Cents = old.Dollars * 100 })
        .MigrateFrom<WalletV1, WalletState>(1, old => new() { Balance = new Money(old.Cents / 100m, Currency.Dollar) }))
    .AddWorkflows(typeof(Checkout).Assembly)
    .AddTable("bookings", new TableShape<Booking>(booking => booking.Account, booking => booking.Number))
    .AddSingleton<IIncomingGrainFilter, OnlyMembers>()
    .AddSingleton<IOutgoingGrainFilter, ShowPass>()
    .AddSingleton<Cards>()
    .AddScoped<Visit>();
if (builder.Configuration.GetValue<bool>("Market:IsCanary")) builder.Services.AddGrain<PreviewGrain>();
builder.Services.AddSignalR().AddActorCluster();
builder.Services.AddAuthorization();

var app = builder.Build();
app.MapGroup("/cluster").MapActorCluster().RequireAuthorization(policy => policy.RequireAssertion(_ => true));
app.MapHub<MarketHub>("/hub");
app.MapChecks(() =>
{
    var node = app.Services.GetRequiredService<ClusterNode>();
    return new Caller(node.Name, app.Services, node.Kv, node.TableClient, node.DeadLetters, node.Repair, node.Transfer, node.Cluster);
});
app.Run();
