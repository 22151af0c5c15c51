using ActorCluster;
using Proto.Cluster;
using Proto.Cluster.PubSub;
using SmartHome;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton(new Tariff(CentsPerLampHour: 0.25m)).AddSingleton<Traffic>();

// This statement replaces AddProtoCluster. The rest of the application uses only Proto.Actor.
builder.Services.AddActorCluster(builder.Configuration.GetSection("ActorCluster")).AddProtoActors(proto =>
{
    var traffic = proto.Services.GetRequiredService<Traffic>();
    proto.AddKind<Lamp>(Lamp.Kind, props => props.WithReceiverMiddleware(traffic.Count))
        .AddKind<Meter>(Meter.Kind, props => props.WithReceiverMiddleware(traffic.Count))
        .AddMessages(typeof(IMeterMessage));
});

var app = builder.Build();
app.MapPost("/lamps/{id}/toggle", (string id, Cluster cluster, CancellationToken ct) =>
    cluster.RequestAsync<Toggled>(id, Lamp.Kind, new Toggle(), ct));
app.MapPut("/meters/{id}", (string id, Cluster cluster, CancellationToken ct) => cluster.Subscribe(Lamp.Topic, id, Meter.Kind, ct));
app.MapGet("/meters/{id}", (string id, Cluster cluster, CancellationToken ct) => cluster.RequestAsync<Reading>(id, Meter.Kind, new Read(), ct));
app.MapGet("/members", (Cluster cluster) => cluster.MemberList.GetAllMembers().Select(member => member.Address));
app.MapGet("/traffic", (Traffic traffic) => traffic.Counts);
await app.RunAsync();
