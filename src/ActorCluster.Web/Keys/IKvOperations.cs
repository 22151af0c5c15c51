using ActorCluster.Calls;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Tables.Typed;
using ActorCluster.Web.Grains;

namespace ActorCluster.Web.Keys;

/// <summary>The key-value operations that the HTTP API uses. Any node can reach any key.</summary>
interface IKvOperations
{
    /// <summary>Gets the list and watch operations, or null if they are not available yet.</summary>
    KeyOperations? Keys => null;

    /// <summary>Gets the grain operations, or null if they are not available yet.</summary>
    IGrainOperations? Grains => null;

    /// <summary>Gets the table client, or null if it is not available yet.</summary>
    TableClient? Tables => null;

    /// <summary>
    /// Executes a request on the partition of <paramref name="key"/>. It returns a reply in which <see cref="KvReply.Failure"/> is set if the request
    /// had no effect or its outcome is unknown. Only <paramref name="ct"/>, the request's deadline, cancels it.
    /// </summary>
    ValueTask<KvReply> ExecuteAsync(string key, KvRequest request, CancellationToken ct);
}
