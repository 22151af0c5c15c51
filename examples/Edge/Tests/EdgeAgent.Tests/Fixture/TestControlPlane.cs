using System.Threading.Channels;
using Edge.Contracts;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Route = Edge.Contracts.Route;

namespace EdgeAgent.Tests.Fixture;

/// <summary>A control plane for one node. It implements the HTTP contracts, and the test sets what the node should run.</summary>
sealed class TestControlPlane : IAsyncDisposable
{
    const string Token = "the token of the node";
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    readonly Lock _gate = new();
    readonly Dictionary<string, FunctionVersion> _target = [];
    readonly Dictionary<(string, int), byte[]> _modules = [];
    readonly List<Schema> _schemas = [];
    readonly List<Route> _routes = [];
    readonly Channel<SyncAck> _acks = Channel.CreateUnbounded<SyncAck>();
    readonly Channel<IReadOnlyList<FunctionState>> _states = Channel.CreateUnbounded<IReadOnlyList<FunctionState>>();
    WebApplication? _server;
    long _revision = 1;

    public Uri Address { get; private set; } = new($"http://{Ports.TakeAddress()}");
    public int Registrations { get; private set; }

    /// <summary>The keys with which nodes registered, one for each node.</summary>
    public HashSet<string> Keys { get; } = [];
    public int Downloads { get; private set; }

    /// <summary>The first registration is executed, but its response is lost.</summary>
    public bool LosesRegistration { get; set; }

    /// <summary>Intercepts each request. If it responds, the normal handler does not run.</summary>
    public Func<HttpContext, bool>? Fault { get; set; }

    /// <summary>A task that each request awaits before it is handled.</summary>
    public Func<HttpContext, Task>? Hold { get; set; }

    public static async Task<TestControlPlane> StartAsync()
    {
        var plane = new TestControlPlane();
        await plane.ComeBackAsync();
        return plane;
    }

    /// <summary>After an outage, it listens at its previous address.</summary>
    public async Task ComeBackAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.ConfigureHttpJsonOptions(json => EdgeJson.Configure(json.SerializerOptions));
        _server = builder.Build();
        _server.Urls.Add(Address.ToString());
        _server.Use(async (http, next) =>
        {
            if (Hold?.Invoke(http) is { } held) await held;
            if (Fault?.Invoke(http) != true) await next(http);
        });
        Map(_server);
        await _server.StartAsync();
        Address = new Uri(_server.Urls.Single());
    }

    public async Task GoAwayAsync()
    {
        await _server!.DisposeAsync();
        _server = null;
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null) await GoAwayAsync();
    }

    /// <summary>Deploys a version and routes requests under /ID to it.</summary>
    public void Deploy(FunctionVersion version, byte[] module, Schema? schema = null) => Change(() =>
    {
        if (schema is not null) _schemas.Add(schema);
        _modules[(version.FunctionId, version.Version)] = module;
        _target[version.FunctionId] = version;
        if (!_routes.Exists(r => r.FunctionId == version.FunctionId))
            _routes.Add(new Route { Path = $"/{version.FunctionId}/*", FunctionId = version.FunctionId });
    });

    public void Remove(string functionId) => Change(() =>
    {
        _target.Remove(functionId);
        _routes.RemoveAll(r => r.FunctionId == functionId);
    });

    public void Add(Schema schema) => Change(() => _schemas.Add(schema));

    public void Add(Route route) => Change(() => _routes.Add(route));

    void Change(Action change)
    {
        lock (_gate)
        {
            change();
            _revision++;
        }
    }

    public async Task<SyncResult> NextAckAsync() => (await _acks.Reader.ReadAsync().AsTask().WaitAsync(Patience)).Result;

    /// <summary>Waits for a heartbeat with a function in this state.</summary>
    public async Task<FunctionState> SeeAsync(string functionId, int version, FunctionStanding standing)
    {
        while (true)
        {
            var states = await _states.Reader.ReadAsync().AsTask().WaitAsync(Patience);
            if (states.FirstOrDefault(s => (s.FunctionId, s.Version, s.State) == (functionId, version, standing)) is { } state) return state;
        }
    }

    void Map(IEndpointRouteBuilder app)
    {
        app.MapPost(NodePaths.Register, (RegisterNode node) =>
        {
            Registrations++;
            Keys.Add(node.Key!);
            if (LosesRegistration && Registrations == 1) return Results.StatusCode(503);
            return Results.Json(
                new RegisteredNode(new NodeInfo { Id = "n1", Name = node.Name, Region = node.Region }, Token), EdgeJson.Options, statusCode: 201);
        });
        app.MapPost(NodePaths.Heartbeat("n1"), (HttpRequest request, Heartbeat beat) => ForNode(request, () =>
        {
            if (beat.Functions is { } functions) _states.Writer.TryWrite(functions);
            return new HeartbeatReply("ok", _revision);
        }));
        app.MapPost(NodePaths.Sync("n1"), (HttpRequest request, PresentState present) => ForNode(request, () => Plan(present)));
        app.MapPost(NodePaths.Acknowledge("n1"), (HttpRequest request, SyncAck ack) => ForNode(request, () =>
        {
            _acks.Writer.TryWrite(ack);
            return new { status = "acked" };
        }));
        app.MapGet("api/v1/functions/{id}/download", (string id, int version) =>
        {
            Downloads++;
            return Results.Bytes(_modules[(id, version)]);
        });
    }

    SyncPlan Plan(PresentState present)
    {
        var steps = _schemas.Where(s => s.Version > present.SchemaVersion).Select(s => (SyncActionType.ApplySchema, new SyncPayload(Schema: s)))
            .Concat(_target.Values.Where(v => !present.Functions.Contains(new(v.FunctionId, v.Version, v.Hash))).Select(
                v => (SyncActionType.AddFunction, new SyncPayload(v))))
            .Concat(present.Functions.Where(f => _target.GetValueOrDefault(f.Name)?.Version != f.Version)
                .Select(f => (SyncActionType.RemoveFunction, new SyncPayload(Wat.Describe([], f.Name, f.Version)))));
        return new SyncPlan($"sync {_revision}", _revision, [.. steps.Select((s, i) => new SyncAction(s.Item1, i, s.Item2, ""))], [.. _routes]);
    }

    IResult ForNode<T>(HttpRequest request, Func<T> answer)
    {
        if (request.Headers.Authorization != "Bearer " + Token)
            return Results.Json(new ErrorBody(new ErrorInfo("UNAUTHORIZED", "show the node's token")), EdgeJson.Options, statusCode: 401);
        lock (_gate) return Results.Json(answer(), EdgeJson.Options);
    }
}
