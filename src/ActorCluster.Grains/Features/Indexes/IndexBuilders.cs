using ActorCluster.Grains.Actors;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Membership;
using ActorCluster.Raft.Actors;

namespace ActorCluster.Grains.Indexes;

/// <summary>
/// Runs an <see cref="IndexBuilder"/> for each partition that this node leads and that has or needs an index. This class is thread-safe.
/// </summary>
sealed class IndexBuilders : IDisposable
{
    readonly GrainHost.Shared _shared;
    readonly IndexService _indexes;
    readonly Dictionary<(PartitionReplica Replica, ulong Term), IndexBuilder> _builders = [];
    bool _isDisposed;

    public IndexBuilders(GrainHost.Shared shared, IndexService indexes)
    {
        _shared = shared;
        _indexes = indexes;
        indexes.Serve(shared.Links.Handlers);
        shared.Hosts.Changed += Update;
        shared.State.CapabilityChanged += Update;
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
            foreach (var leadership in _isDisposed ? [] : _shared.State.Led)
            {
                if (_shared.State.Replica(leadership.Partition.Group) is not { } replica) continue;
                var key = (replica, leadership.Term);
                current.Add(key);
                if (_builders.TryGetValue(key, out var builder)) builder.FollowDeclarations();
                else if (NeedsBuilder(replica)) (_builders[key] = new IndexBuilder(_shared, _indexes, replica)).Start();
            }

            foreach (var key in _builders.Keys.Except(current).ToArray())
                if (_builders.Remove(key, out var ended)) ended.Stop();
        }
    }

    public void Dispose()
    {
        _shared.Hosts.Changed -= Update;
        _shared.State.CapabilityChanged -= Update;
        lock (_builders) _isDisposed = true;
        Update();
    }

    bool NeedsBuilder(PartitionReplica replica) => replica.Part<GrainStatePart>().Indexes.All.Any()
        || (_indexes.Catalog.All.Count > 0 && _shared.State.Members.Capability >= Capabilities.GrainIndexes);
}
