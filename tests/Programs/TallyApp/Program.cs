using ActorCluster;
using TallyApp;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton<Breakpoints>();
builder.Services.AddActorCluster(builder.Configuration.GetSection("ActorCluster"), UseOneTimeout).AddGrains();
builder.Services.AddAuthorization();

var app = builder.Build();
app.MapGet("/tallies/{id}", (string id, IGrainCaller grains) => grains.Tally(id).Show());
app.MapPost("/tallies/{id}", (string id, IGrainCaller grains) => grains.Tally(id).Add());
app.MapPost("/messages/{id}", (string id, IGrainCaller grains) => grains.Tally("sender").SendAdd(id));
app.MapGet("/breakpoints", (Breakpoints breakpoints) => breakpoints.Hits);
app.MapDelete("/breakpoints", (Breakpoints breakpoints) => breakpoints.Continue());
app.MapGroup("/cluster").MapActorCluster().RequireAuthorization(policy => policy.RequireAssertion(_ => true));
app.Run();

// A test shortens all of a handler's timeouts with one setting.
static void UseOneTimeout(ActorClusterOptions node) => node.Grains = node.Grains with
{
    ActivationTimeout = node.RequestTimeout,
    BackgroundTimeout = node.RequestTimeout,
    HandlerGrace = TimeSpan.FromMilliseconds(100),
};
