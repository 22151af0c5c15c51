using ActorCluster.Grains;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Storage.Offline;

namespace ActorCluster.Tests;

/// <summary>
/// Whole nodes in this process: real remoting on loopback, real files in a temporary directory. What a process boundary
/// adds is the business of ActorCluster.Processes.Tests.
/// </summary>
sealed class InProcessCluster : IAsyncDisposable
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-").FullName;
    readonly List<string> _addresses = [];
    readonly int _expect;

    readonly Action<ActorClusterOptions>? _configure;

    InProcessCluster(int expect, Action<ActorClusterOptions>? configure) => (_expect, _configure) = (expect, configure);

    TimeProvider Time { get; init; } = TimeProvider.System;

    public List<ClusterNode> Nodes { get; } = [];

    public static async Task<InProcessCluster> StartAsync(
        int nodes, Action<GrainKinds>? kinds = null, Action<ActorClusterOptions>? configure = null, TimeProvider? time = null)
    {
        var cluster = new InProcessCluster(nodes, configure) { Time = time ?? TimeProvider.System };
        cluster._addresses.AddRange(Ports.TakeAddresses(nodes));
        for (var i = 0; i < nodes; i++) cluster.Nodes.Add(await cluster.StartNodeAsync(i, kinds));
        await Task.WhenAll(cluster.Nodes.Select(n => n.Joined)).WaitAsync(Patience);
        return cluster;
    }

    /// <summary>Starts the node with a number; a number that ran before finds its data again.</summary>
    /// <param name="number">From 0.</param>
    /// <param name="kinds">Its grains.</param>
    /// <param name="files">Its disk; null: that of this machine.</param>
    /// <param name="shutdown">How long a stop may take; null: longer than any does whose disk works, also on a busy machine.</param>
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
            ShutdownTimeout = shutdown ?? TimeSpan.FromSeconds(60),
        };
        _configure?.Invoke(options);
        var node = new ClusterNode(options, new ClusterNodeSetup { Kinds = registered, Files = files ?? OsFileSystem.Instance, Time = Time });
        await node.StartAsync();
        return node;
    }

    /// <summary>A part of a stopped node's data directory is deleted.</summary>
    public void Lose(int number, string part)
    {
        var path = Path.Combine(DataDirectory(number), part);
        if (Directory.Exists(path)) Directory.Delete(path, recursive: true);
        else File.Delete(path);
    }

    /// <summary>A stopped node comes back with an empty disk.</summary>
    public void Wipe(int number) => Directory.Delete(DataDirectory(number), recursive: true);

    /// <summary>What a stopped node's disk holds of its groups.</summary>
    public IReadOnlyList<RecoveredGroup> OnDisk(int number)
    {
        using var storage = NodeStorage.Open(OsFileSystem.Instance, DataDirectory(number));
        return storage.Groups;
    }

    /// <summary>What <c>actorctl raft recover --all-groups</c> does to a stopped node's directory.</summary>
    public void RecoverAlone(int number) => ForcedRecovery.Run(OsFileSystem.Instance, DataDirectory(number), Nodes[number].Uid, [], "a test lost the others");

    /// <summary>Waits until a node sees a member in a state; membership pushes its changes, so nothing is polled.</summary>
    public static Task SeesAsync(ClusterNode observer, string name, MemberState state) =>
        KnowsAsync(observer, snapshot => snapshot.Members.Values.Any(m => m.Name == name && m.State == state));

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes) await node.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    string DataDirectory(int number) => Path.Combine(_directory, $"n{number + 1}");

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
            await seen.Task.WaitAsync(Patience);
        }
        catch (TimeoutException)
        {
            Assert.Fail($"{observer.Name} did not come to know what was expected of it:\n{Describe(observer)}");
        }

        observer.Membership.Changed -= Look;
    }

    static string Describe(ClusterNode node)
    {
        var members = node.Membership.Current;
        var lines = members.Members.Values.Select(m => $"{m.Uid} {m.Name} {m.State}")
            .Concat(members.Partitions?.Partitions.Select(p => p.ToString()) ?? [])
            .Concat(node.Groups.Select(g => $"{g.Id} {g.Status.Role} term {g.Status.Term} leader {g.Status.Leader} commit {g.Status.CommitIndex} voters {string.Join(',', g.Status.Voters)}"));
        return string.Join('\n', lines);
    }
}
