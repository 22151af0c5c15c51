using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Raft;

namespace ActorCluster.Grains.Features.Indexes;

/// <summary>
/// Runs an <see cref="IndexBuilder"/> for each partition that this node leads and that has or needs an index. This class is thread-safe.
/// </summary>
sealed class IndexBuilders : IDisposable
{
    readonly NodeContext _node;
    readonly KindHosts _hosts;
    readonly IndexService _indexes;
    readonly Dictionary<uint, (PartitionReplica Replica, ulong Term, IndexBuilder Builder)> _builders = [];
    bool _isDisposed;

    public IndexBuilders(NodeContext node, KindHosts hosts, IndexService indexes)
    {
        _node = node;
        _hosts = hosts;
        _indexes = indexes;
        indexes.Serve(node.Links.Handlers);
        hosts.Changed += Update;
    }

    /// <summary>Gets the node warning about indexes that cannot be completed.</summary>
    public NodeCondition Condition => new("grains_not_indexed", _ =>
    {
        lock (_builders)
            return _builders.Count == 0 ? null : _builders.Values.Select(running => running.Builder.Problem).OfType<string>().FirstOrDefault();
    });

    /// <summary>Follows the leadership of one partition. It does not block, and a node can get hundreds of these changes in a second.</summary>
    public void Follow(PartitionLeadership leadership)
    {
        lock (_builders)
        {
            var id = leadership.Partition.Id;
            var replica = leadership.Leads && !_isDisposed ? _node.State.Replica(leadership.Partition.Group) : null;
            if (_builders.TryGetValue(id, out var running))
            {
                if (running.Replica == replica && running.Term == leadership.Term)
                {
                    running.Builder.FollowDeclarations();
                    return;
                }

                _builders.Remove(id);
                running.Builder.Stop();
            }

            if (replica is null || !NeedsBuilder(replica)) return;
            var builder = new IndexBuilder(_node, _indexes, replica);
            _builders[id] = (replica, leadership.Term, builder);
            builder.Start();
        }
    }

    public void Dispose()
    {
        _hosts.Changed -= Update;
        lock (_builders)
        {
            _isDisposed = true;
            foreach (var running in _builders.Values) running.Builder.Stop();
            _builders.Clear();
        }
    }

    /// <summary>Follows a change of the members' declarations.</summary>
    void Update()
    {
        // A leadership that ends after this list was read must wait for the lock, so its builder is stopped last.
        lock (_builders)
        {
            foreach (var leadership in _node.State.Led) Follow(leadership);
        }
    }

    bool NeedsBuilder(PartitionReplica replica) => replica.Part<GrainStatePart>().Indexes.All.Any() || _indexes.Catalog.All.Count > 0;
}
