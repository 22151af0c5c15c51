using ActorCluster.Grains;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Storage.Offline;

namespace ActorCluster.Testing;

/// <summary>
/// Runs complete nodes in this process, with real remoting over loopback and real files in a temporary directory. Behavior that depends on process
/// boundaries is tested in ActorCluster.Processes.Tests.
/// </summary>
sealed partial class InProcessCluster : IAsyncDisposable
{
    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-").FullName;
    readonly List<string> _addresses = [];
    readonly int _expect;

    readonly Action<ActorClusterOptions>? _configure;

    InProcessCluster(int expect, Action<ActorClusterOptions>? configure) => (_expect, _configure) = (expect, configure);

    TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Gets a function that adjusts the setup of the node with a number.</summary>
    Func<int, ClusterNodeSetup, ClusterNodeSetup>? Setup { get; init; }

    public List<ClusterNode> Nodes { get; } = [];

    /// <summary>Gets the addresses that the nodes listen on, by node number.</summary>
    public IReadOnlyList<string> Addresses => _addresses;

    public static async Task<InProcessCluster> StartAsync(
        int nodes, Action<GrainKinds>? kinds = null, Action<ActorClusterOptions>? configure = null, TimeProvider? time = null,
        Func<int, ClusterNodeSetup, ClusterNodeSetup>? setup = null)
    {
        var cluster = new InProcessCluster(nodes, configure) { Time = time ?? TimeProvider.System, Setup = setup };
        cluster._addresses.AddRange(Ports.TakeAddresses(nodes));
        for (var i = 0; i < nodes; i++) cluster.Nodes.Add(await cluster.StartNodeAsync(i, kinds));
        await Task.WhenAll(cluster.Nodes.Select(n => n.Joined)).WaitAsync(WaitTimeout);
        return cluster;
    }

    /// <summary>Starts nodes that keep the product's default options, except for the partition count and the request timeout.</summary>
    public static Task<InProcessCluster> StartWithDefaultsAsync(
        int nodes, int partitions, Action<GrainKinds>? kinds = null, Action<ActorClusterOptions>? configure = null, TimeProvider? time = null) =>
        StartAsync(nodes, kinds, time: time, configure: options =>
        {
            (options.Partitions, options.ShutdownTimeout) = (partitions, new ActorClusterOptions().ShutdownTimeout);
            configure?.Invoke(options);
        });

    /// <summary>Starts the node with the given number. A node that ran before reopens its data.</summary>
    /// <param name="number">The zero-based node number.</param>
    /// <param name="kinds">Registers the node's grains.</param>
    /// <param name="files">The file system, or null for the real one.</param>
    /// <param name="shutdown">The shutdown timeout, or null for one that suffices with a working disk even on a busy machine.</param>
    public async Task<ClusterNode> StartNodeAsync(int number, Action<GrainKinds>? kinds = null, IFileSystem? files = null, TimeSpan? shutdown = null)
    {
        while (_addresses.Count <= number) _addresses.Add(Ports.TakeAddress());
        var registered = new GrainKinds();
        kinds?.Invoke(registered);
        var options = new ActorClusterOptions
        {
            Name = $"n{number + 1}",
            Listen = _addresses[number],
            Seeds = [.. _addresses.Take(_expect)],
            Expect = _expect,
            DataDirectory = DataDirectory(number),
            Partitions = 4,
            RequestTimeout = TimeSpan.FromSeconds(30),
            ShutdownTimeout = shutdown ?? TimeSpan.FromSeconds(60),
        };
        var setup = new ClusterNodeSetup { Kinds = registered, Files = files ?? OsFileSystem.Instance, Time = Time };
        ChooseStorage(options, ref setup);
        _configure?.Invoke(options);
        var node = new ClusterNode(options, Setup?.Invoke(number, setup) ?? setup);
        await node.StartAsync();
        return node;
    }

    /// <summary>Deletes part of a stopped node's data directory.</summary>
    public void Lose(int number, string part)
    {
        var path = Path.Combine(DataDirectory(number), part);
        if (Directory.Exists(path)) Directory.Delete(path, recursive: true);
        else File.Delete(path);
    }

    /// <summary>Deletes a stopped node's data directory, so that it restarts with an empty disk.</summary>
    public void Wipe(int number) => Directory.Delete(DataDirectory(number), recursive: true);

    /// <summary>Returns the groups stored on a stopped node's disk.</summary>
    public IReadOnlyList<RecoveredGroup> OnDisk(int number)
    {
        using var storage = NodeStorage.Open(OsFileSystem.Instance, DataDirectory(number));
        return storage.Groups;
    }

    /// <summary>What <c>actorctl raft recover --all-groups</c> does to a stopped node's directory.</summary>
    public void RecoverAlone(int number) => ForcedRecovery.Run(
        OsFileSystem.Instance, DataDirectory(number), Nodes[number].Uid, [], "a test lost the others", Time.GetUtcNow());

    /// <summary>Waits until a node sees a member in a state; membership pushes its changes, so nothing is polled.</summary>
    public static Task SeesAsync(ClusterNode observer, string name, MemberState state) =>
        KnowsAsync(observer, snapshot => snapshot.Members.Values.Any(m => m.Name == name && m.State == state));

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes) await node.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    public string DataDirectory(int number) => Path.Combine(_directory, $"n{number + 1}");

    /// <summary>Waits until a condition on what a node knows of the cluster holds; membership pushes its changes.</summary>
    public static async Task KnowsAsync(ClusterNode observer, Func<Membership.MembershipSnapshot, bool> condition)
    {
        var seen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        void Look(Membership.MembershipSnapshot snapshot)
        {
            if (condition(snapshot)) seen.TrySetResult();
        }

        observer.Membership.Changed += Look;
        Look(observer.Membership.Current);
        try
        {
            await seen.Task.WaitAsync(WaitTimeout);
        }
        catch (TimeoutException)
        {
            Assert.Fail($"{observer.Name} did not come to know what was expected of it:\n{Describe(observer)}");
        }

        observer.Membership.Changed -= Look;
    }

    /// <summary>The projects of tests/OnDisk.props implement this.</summary>
    static partial void ChooseStorage(ActorClusterOptions options, ref ClusterNodeSetup setup);

    static string Describe(ClusterNode node)
    {
        var members = node.Membership.Current;
        var lines = members.Members.Values.Select(m => $"{m.Uid} {m.Name} {m.State}")
            .Concat(members.Partitions?.Partitions.Select(p => p.ToString()) ?? [])
            .Concat(node.Groups.Select(g =>
                $"{g.Id} {g.Status.Role} term {g.Status.Term} leader {g.Status.Leader} commit {g.Status.CommitIndex} voters "
                    + $"{string.Join(',', g.Status.Voters)}"));
        return string.Join('\n', lines);
    }
}
