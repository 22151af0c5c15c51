using ActorCluster.Grains;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Tables.Typed;

namespace ActorCluster.Simulation.Grains;

/// <summary>Tracks which version of the application each simulated node starts with.</summary>
sealed class Deployments
{
    readonly TimeProvider _time;
    readonly Func<TimeProvider, TableClient, GrainKinds>[] _nodes;

    /// <summary>One instance of each deployed version, oldest first. Its grains are inspected and never run.</summary>
    readonly List<GrainKinds> _inspected = [];

    /// <summary>The position in <see cref="_inspected"/> of each node's version.</summary>
    readonly int[] _positions;

    readonly SortedDictionary<ulong, Advertisement> _advertised = [];

    public Deployments(Func<TimeProvider, TableClient, GrainKinds> first, int nodes, TimeProvider time)
    {
        (_time, _nodes) = (time, [.. Enumerable.Repeat(first, nodes)]);
        _positions = new int[nodes];
        Set(0, first);
    }

    public Func<TimeProvider, TableClient, GrainKinds> this[int node] => _nodes[node];

    /// <summary>Gets every version that was ever deployed.</summary>
    public IEnumerable<GrainKinds> All => _inspected;

    /// <summary>Gets the versions that the nodes have now.</summary>
    public IEnumerable<GrainKinds> Current => _positions.Distinct().Select(position => _inspected[position]);

    public void Set(int node, Func<TimeProvider, TableClient, GrainKinds> version)
    {
        (_nodes[node], _positions[node]) = (version, _inspected.Count);
        _inspected.Add(version(
            _time, new TableClient(_ => throw new InvalidOperationException("this grain is only inspected, and does not run"), _time)));
    }

    /// <summary>Exchanges advertisements for a node that has started. Like the member table, they are not subject to network faults.</summary>
    public void Advertise(GrainNode started, IEnumerable<GrainNode> others)
    {
        var advertisement = started.Builds.Advertise();
        _advertised[advertisement.Uid] = advertisement;
        foreach (var known in _advertised.Values) started.Builds.Learn(known);
        foreach (var other in others) other.Builds.Learn(advertisement);
    }

    /// <summary>Reads a stored state with the latest deployed version that has the kind.</summary>
    public object StateOf(string kind, StoredGrain stored) =>
        (_inspected.FindLast(v => v.Contains(kind)) ?? _inspected[^1]).Make(kind).Model.Show(stored.State);

    /// <summary>Returns whether any version handles the messages of a kind without a log entry.</summary>
    public bool LeavesNoTrace(string kind) => _inspected.Exists(v => v.Contains(kind) && v.OptionsOf(kind).IsWorker);
}
