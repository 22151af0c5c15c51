using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Raft.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Testing;

/// <summary>
/// Describes an <see cref="InProcessCluster"/>. Each method returns a changed copy. By default, the nodes are named <c>n1</c>, <c>n2</c> and so on,
/// keep four partitions in a temporary directory, time out requests after 30 s, and may take a minute to stop.
/// </summary>
/// <param name="NodeCount">The number of nodes that form the cluster.</param>
public sealed record ClusterBuilder(int NodeCount = 1)
{
    internal Action<ActorClusterOptions>? Configure { get; private init; }

    internal Action<GrainKinds>? AddKinds { get; private init; }

    internal Func<ClusterNodeSetup, ClusterNodeSetup>? ChangeSetup { get; private init; }

    /// <summary>Gets the registrations of the node's host, or null for a node without a host.</summary>
    internal Action<IServiceCollection>? AddServices { get; private init; }

    internal Action<IServiceCollection>? AddEarlierServices { get; private init; }

    internal Func<int, ClusterBuilder, ClusterBuilder> ForNode { get; private init; } = (_, node) => node;

    internal TimeProvider Time { get; private init; } = TimeProvider.System;

    internal IFileSystem FileSystem { get; private init; } = OsFileSystem.Instance;

    internal bool HasHttp { get; private init; }

    internal bool HasSecret { get; private init; }

    internal bool HasOperator { get; private init; }

    /// <summary>Gets the options of the cluster's own client, or null if it has none.</summary>
    internal ActorClusterClientOptions? ClientOptions { get; private init; }

    /// <summary>Returns the options of a single node, for a test whose subject is the host that it builds around the node.</summary>
    public static ActorClusterOptions LoneOptions(string data = ActorClusterOptions.InMemory)
    {
        var address = Ports.TakeAddress();
        return new()
        {
            Name = "n1",
            Listen = address,
            Http = "127.0.0.1:0",
            Seeds = [address],
            Expect = 1,
            DataDirectory = data,
            Partitions = 1,
            RequestTimeout = TimeSpan.FromSeconds(30),
        };
    }

    /// <summary>Changes the options, after all earlier changes. The function runs at each start of a node.</summary>
    public ClusterBuilder Options(Action<ActorClusterOptions>? configure) => this with { Configure = Configure + configure };

    public ClusterBuilder InMemory() => Options(options => options.DataDirectory = ActorClusterOptions.InMemory);

    public ClusterBuilder Partitions(int count) => Options(options => options.Partitions = count);

    public ClusterBuilder RequestTimeout(TimeSpan timeout) => Options(options => options.RequestTimeout = timeout);

    /// <summary>Restores the product's shutdown timeout.</summary>
    public ClusterBuilder DefaultShutdown() => Options(options => options.ShutdownTimeout = new ActorClusterOptions().ShutdownTimeout);

    /// <summary>Restores the product's timeouts for requests and for the shutdown.</summary>
    public ClusterBuilder DefaultTimeouts() => DefaultShutdown().RequestTimeout(new ActorClusterOptions().RequestTimeout);

    /// <summary>Replaces the grain kinds.</summary>
    public ClusterBuilder Kinds(Action<GrainKinds>? add) => this with { AddKinds = add };

    public ClusterBuilder Clock(TimeProvider? time) => this with { Time = time ?? TimeProvider.System };

    public ClusterBuilder Files(IFileSystem files) => this with { FileSystem = files };

    /// <summary>Changes the dependencies of nodes without a host, after all earlier changes.</summary>
    public ClusterBuilder Setup(Func<ClusterNodeSetup, ClusterNodeSetup> change) =>
        this with { ChangeSetup = setup => change(ChangeSetup?.Invoke(setup) ?? setup) };

    /// <summary>Runs each node in a generic host, as an application does, with the product's shutdown timeout.</summary>
    public ClusterBuilder Hosted(Action<IServiceCollection>? add = null) =>
        (AddServices is null ? DefaultShutdown() : this) with { AddServices = AddServices + add ?? (_ => { }) };

    /// <summary>Runs each node in a host with registrations that precede <c>AddActorCluster</c>.</summary>
    public ClusterBuilder HostedAfter(Action<IServiceCollection>? add) => Hosted() with { AddEarlierServices = AddEarlierServices + add };

    /// <summary>Runs each node in a host that serves the HTTP API.</summary>
    public ClusterBuilder Http() => Hosted() with { HasHttp = true };

    /// <summary>Gives the nodes <see cref="TestSecret"/> as the cluster's secret.</summary>
    public ClusterBuilder Secret() => this with { HasSecret = true };

    /// <summary>Requires tokens, creates the token <c>operator</c>, and connects <see cref="InProcessCluster.Client"/> with it.</summary>
    public ClusterBuilder Tokens() => Secret().Connected().Options(options => options.Tokens = true) with { HasOperator = true };

    /// <summary>Connects <see cref="InProcessCluster.Client"/> at the start, by default with <see cref="Wait.WaitTimeout"/>.</summary>
    public ClusterBuilder Connected(ActorClusterClientOptions? options = null) =>
        this with { ClientOptions = options ?? new() { RequestTimeout = WaitTimeout } };

    /// <summary>Changes each node according to its zero-based number, after all changes that apply to every node.</summary>
    public ClusterBuilder EachNode(Func<int, ClusterBuilder, ClusterBuilder> change) =>
        this with { ForNode = (number, node) => change(number, ForNode(number, node)) };

    /// <summary>Changes only the node with a zero-based number.</summary>
    public ClusterBuilder Node(int number, Func<ClusterBuilder, ClusterBuilder> change) =>
        EachNode((other, node) => other == number ? change(node) : node);

    /// <summary>Starts the nodes, and waits until all have joined.</summary>
    public Task<InProcessCluster> StartAsync() => InProcessCluster.StartAsync(new InProcessCluster(this));
}
