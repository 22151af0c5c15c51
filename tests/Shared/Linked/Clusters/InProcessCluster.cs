using System.Collections.Concurrent;
using ActorCluster.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Testing;

/// <summary>
/// Runs the complete nodes that a <see cref="ClusterBuilder"/> describes in this process, with real remoting over loopback. It owns their ports,
/// directories, hosts and clients. Behavior that depends on process boundaries is tested in ActorCluster.Processes.Tests.
/// </summary>
public partial class InProcessCluster(ClusterBuilder builder) : IAsyncDisposable
{
    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-").FullName;
    readonly List<string> _addresses = [.. Ports.TakeAddresses(builder.NodeCount)];
    readonly ConcurrentQueue<ClusterNode> _applicationNodes = new();
    readonly ConcurrentDictionary<ClusterNode, IHost> _hosts = new();
    readonly ConcurrentDictionary<ClusterNode, bool> _stopped = new();
    int _applicationNames;

    /// <summary>Gets or sets the description of the members that start from now on.</summary>
    public ClusterBuilder Builder { get; set; } = builder;

    /// <summary>Gets the members by their zero-based numbers. A stopped one remains until it starts again.</summary>
    public List<ClusterNode> Nodes { get; } = [];

    /// <summary>Gets the members that have not been stopped with <see cref="StopAsync(ClusterNode, bool)"/>.</summary>
    public ClusterNode[] Running => [.. Nodes.Where(node => !_stopped.ContainsKey(node))];

    public ClusterNode Node => Nodes[0];

    /// <summary>Gets the addresses that the members listen on, by node number.</summary>
    public IReadOnlyList<string> Addresses => _addresses;

    public string Address => _addresses[0];

    public string SecretFile => PathOf("secret");

    /// <summary>Starts a cluster of this class or of one that adds the helpers of a feature, and cleans up if that fails.</summary>
    public static async Task<T> StartAsync<T>(T cluster)
        where T : InProcessCluster
    {
        try
        {
            for (var number = 0; number < cluster.Builder.NodeCount; number++) await cluster.StartNodeAsync(number);
            await Task.WhenAll(cluster.Nodes.Select(node => node.Joined)).WaitAsync(WaitTimeout);
            await cluster.ConnectOwnClientAsync();
            await cluster.PrepareAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns a path in a directory that is deleted with the cluster.</summary>
    public string PathOf(string name) => Path.Combine(_directory, name);

    public string DataDirectory(int number) => PathOf($"n{number + 1}");

    public IHost HostOf(ClusterNode node) => _hosts[node];

    /// <summary>Starts a stopped member on its data, or the next new member, without waiting for it to join.</summary>
    /// <param name="number">The zero-based node number.</param>
    /// <param name="change">Changes the node for this start only.</param>
    public async Task<ClusterNode> StartNodeAsync(int number, Func<ClusterBuilder, ClusterBuilder>? change = null)
    {
        if (number == _addresses.Count) _addresses.Add(Ports.TakeAddress());
        var member = Builder.ForNode(number, Builder);
        var node = await LaunchAsync($"n{number + 1}", change?.Invoke(member) ?? member, options =>
        {
            (options.Listen, options.Seeds, options.Expect) = (_addresses[number], [.. _addresses.Take(Builder.NodeCount)], Builder.NodeCount);
            (options.DataDirectory, options.Partitions) = (DataDirectory(number), 4);
        });
        if (number == Nodes.Count) Nodes.Add(node);
        else Nodes[number] = node;
        return node;
    }

    /// <summary>Starts one more member, and waits until it has joined.</summary>
    public async Task<ClusterNode> AddNodeAsync(Func<ClusterBuilder, ClusterBuilder>? change = null) =>
        await JoinedAsync(await StartNodeAsync(Nodes.Count, change));

    /// <summary>Stops a member if it runs, starts it again, and waits until it has joined.</summary>
    public async Task<ClusterNode> RestartAsync(int number, Func<ClusterBuilder, ClusterBuilder>? change = null)
    {
        await StopAsync(Nodes[number]);
        return await JoinedAsync(await StartNodeAsync(number, change));
    }

    /// <summary>Starts an application node, without waiting for it to attach. It shares only the clock with the members.</summary>
    public async Task<ClusterNode> StartApplicationNodeAsync(Func<ClusterBuilder, ClusterBuilder> describe)
    {
        var node = await LaunchAsync(
            $"app{Interlocked.Increment(ref _applicationNames)}",
            describe(new ClusterBuilder().Clock(Builder.Time)),
            options => (options.Storage, options.Seeds) = (false, [Address]));
        _applicationNodes.Enqueue(node);
        return node;
    }

    /// <summary>Starts an application node, and waits until it has attached.</summary>
    public async Task<ClusterNode> AddApplicationNodeAsync(Func<ClusterBuilder, ClusterBuilder> describe) =>
        await JoinedAsync(await StartApplicationNodeAsync(describe));

    /// <summary>Stops a node together with its host, if it has one.</summary>
    /// <param name="node">The node.</param>
    /// <param name="onlyDisposes">Whether the host is disposed of without being stopped first.</param>
    public async Task StopAsync(ClusterNode node, bool onlyDisposes = false)
    {
        _stopped[node] = true;
        _hosts.TryRemove(node, out var host);
        await using var disposed = (IAsyncDisposable?)host;
        if (!onlyDisposes) await (host?.StopAsync(Soon) ?? node.StopAsync());
    }

    /// <summary>Stops all clients and nodes, and keeps their files.</summary>
    public async Task StopAsync()
    {
        await DisconnectAsync();
        foreach (var node in _applicationNodes) await StopAsync(node);

        // A host first transfers its leadership, which would wait for members that have already stopped.
        await Task.WhenAll(_hosts.Keys.Select(node => StopAsync(node)));
        foreach (var node in Nodes) await node.StopAsync();
    }

    public virtual async ValueTask DisposeAsync()
    {
        await StopAsync();
        if (Directory.Exists(_directory)) Directory.Delete(_directory, recursive: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Creates the data that a feature's tests need, once all nodes have joined.</summary>
    protected virtual Task PrepareAsync() => Task.CompletedTask;

    static async Task<ClusterNode> JoinedAsync(ClusterNode node)
    {
        await node.Joined.WaitAsync(WaitTimeout);
        return node;
    }

    /// <summary>The projects of tests/OnDisk.props implement this.</summary>
    static partial void ChooseStorage(ActorClusterOptions options, ref ClusterNodeSetup setup);

    async Task<ClusterNode> LaunchAsync(string name, ClusterBuilder description, Action<ActorClusterOptions> place)
    {
        if (description.HasSecret && !File.Exists(SecretFile)) await File.WriteAllTextAsync(SecretFile, TestSecret.Text);
        if (description.AddServices is not null)
            return await LaunchHostAsync(description, (Action<ActorClusterOptions>)SetDefaults + description.Configure);

        var options = new ActorClusterOptions();
        var setup = new ClusterNodeSetup { Kinds = new GrainKinds(), Files = description.FileSystem, Time = description.Time };
        description.AddKinds?.Invoke(setup.Kinds);
        SetDefaults(options);
        if (options.Storage) ChooseStorage(options, ref setup);
        description.Configure?.Invoke(options);
        var node = new ClusterNode(options, description.ChangeSetup?.Invoke(setup) ?? setup);
        await node.StartAsync();
        return node;

        void SetDefaults(ActorClusterOptions defaults)
        {
            (defaults.Name, defaults.RequestTimeout, defaults.ShutdownTimeout) = (name, TimeSpan.FromSeconds(30), TimeSpan.FromMinutes(1));
            if (description.HasSecret) defaults.ClusterSecret = SecretFile;
            if (description.HasHttp) defaults.Http = HttpAddressOf(name);
            place(defaults);
        }
    }

    async Task<ClusterNode> LaunchHostAsync(ClusterBuilder description, Action<ActorClusterOptions> configure)
    {
        if (description.ChangeSetup is not null) throw new InvalidOperationException("A host creates its node's setup. Register services instead.");
        var application = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        description.AddEarlierServices?.Invoke(application.Services);
        application.Services.AddSingleton(description.Time).AddSingleton(description.FileSystem).AddActorCluster(configure, description.AddKinds);
        description.AddServices!(application.Services);
        var host = application.Build();
        try
        {
            await host.StartAsync(Soon);
        }
        catch
        {
            await ((IAsyncDisposable)host).DisposeAsync();
            throw;
        }

        var node = host.Services.GetRequiredService<ClusterNode>();
        _hosts[node] = host;
        return node;
    }
}
