using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Membership;
using ActorCluster.Raft.Actors;

namespace ActorCluster.Grains.Features.Indexes;

/// <summary>
/// Runs an <see cref="IndexBuilder"/> for each partition that this node leads and that has or needs an index. This class is thread-safe.
/// </summary>
sealed class IndexBuilders : IDisposable
{
    readonly NodeContext _node;
    readonly KindHosts _hosts;
    readonly IndexService _indexes;
    readonly Dictionary<(PartitionReplica Replica, ulong Term), IndexBuilder> _builders = [];
    bool _isDisposed;

    public IndexBuilders(NodeContext node, KindHosts hosts, IndexService indexes)
    {
        _node = node;
        _hosts = hosts;
        _indexes = indexes;
        indexes.Serve(node.Links.Handlers);
        hosts.Changed += Update;
        node.State.CapabilityChanged += Update;
    }

    /// <summary>Gets the node warning about indexes that cannot be completed.</summary>
    public NodeCondition Condition => new("grains_not_indexed", _ =>
    {
        lock (_builders) return _builders.Count == 0 ? null : _builders.Values.Select(builder => builder.Problem).OfType<string>().FirstOrDefault();
    });

    /// <summary>Follows a change of the leaderships, of the members' declarations or of the capability level. It does not block.</summary>
    public void Update()
    {
        lock (_builders)
        {
            var current = new HashSet<(PartitionReplica, ulong)>();
            foreach (var leadership in _isDisposed ? [] : _node.State.Led)
            {
                if (_node.State.Replica(leadership.Partition.Group) is not { } replica) continue;
                var key = (replica, leadership.Term);
                current.Add(key);
                if (_builders.TryGetValue(key, out var builder)) builder.FollowDeclarations();
                else if (NeedsBuilder(replica)) (_builders[key] = new IndexBuilder(_node, _indexes, replica)).Start();
            }

            foreach (var key in _builders.Keys.Except(current).ToArray())
                if (_builders.Remove(key, out var ended)) ended.Stop();
        }
    }

    public void Dispose()
    {
        _hosts.Changed -= Update;
        _node.State.CapabilityChanged -= Update;
        lock (_builders) _isDisposed = true;
        Update();
    }

    bool NeedsBuilder(PartitionReplica replica) => replica.Part<GrainStatePart>().Indexes.All.Any()
        || (_indexes.Catalog.All.Count > 0 && _node.State.Members.Capability >= Capabilities.GrainIndexes);
}
