namespace ActorCluster.Membership.Tests;

/// <summary>Runs the nodes of one cluster in this process, each with its own directory and port.</summary>
sealed class ClusterFixture : IAsyncDisposable
{
    readonly string _root = Directory.CreateTempSubdirectory("membership-").FullName;
    readonly List<ClusterNode> _nodes = [];
    int[] _ports;

    public ClusterFixture(int nodes) => _ports = TakePorts(nodes);

    /// <summary>Assigns new addresses, which are also the seeds, to nodes that start from now on.</summary>
    public void Move() => _ports = TakePorts(_ports.Length);

    public string[] Seeds => [.. _ports.Take(3).Select(p => $"127.0.0.1:{p}")];

    /// <summary>Rotates the addresses, so that each node that starts from now on takes the previous address of the node after it.</summary>
    public void Rotate() => _ports = [.. _ports[1..], _ports[0]];

    public async Task<ClusterNode> StartAsync(
        int index, int expect = 3, Actors.MembershipOptions? options = null, string[]? seeds = null, bool listens = false)
    {
        var node = await ClusterNode.StartAsync(
            $"node-{index}", DirectoryOf(index), _ports[index], seeds ?? (expect == 1 ? [Seeds[index]] : Seeds), expect, options, listens);
        _nodes.Add(node);
        return node;
    }

    public async Task<ClusterNode[]> StartThreeAsync(Actors.MembershipOptions? options = null)
    {
        ClusterNode[] nodes = [await StartAsync(0, options: options), await StartAsync(1, options: options), await StartAsync(2, options: options)];
        foreach (var node in nodes) await node.UpAsync();
        foreach (var node in nodes)
            await node.TableAsync(t => t.Members.Count == 3 && t.Members.Values.All(m => m.State == Protocol.Membership.MemberState.Up));
        return nodes;
    }

    public void Wipe(int index) => Directory.Delete(DirectoryOf(index), recursive: true);

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes) await node.DisposeAsync();
        Directory.Delete(_root, recursive: true);
    }

    string DirectoryOf(int index) => Path.Combine(_root, $"node-{index}");

    static int[] TakePorts(int count) => [.. Enumerable.Range(0, count).Select(_ => Ports.Take())];
}
