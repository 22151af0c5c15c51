using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Web.Grains;

/// <summary>The grain operations that the HTTP API uses. Any node can reach any grain.</summary>
interface IGrainOperations
{
    /// <summary>Gets all kinds and their methods, as JSON.</summary>
    ReadOnlyMemory<byte> Description { get; }

    /// <summary>Returns where a grain is active, or where it would be activated. It does not activate the grain.</summary>
    ValueTask<Located> LocateAsync(string kind, string identity, CancellationToken ct);

    /// <summary>Returns operations whose calls state how long their caller waits, so that an overloaded grain can reject them early.</summary>
    internal IGrainOperations AwaitedFor(TimeSpan timeout) => this;

    /// <summary>Calls a grain.</summary>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="method">The name of the method.</param>
    /// <param name="body">The method's arguments.</param>
    /// <param name="isProtobuf">True if the body and the reply are serialized protobuf messages; false if both are JSON.</param>
    /// <param name="idempotencyKey">The idempotency key, or empty for none. A retry with the same key has no effect, on any node.</param>
    /// <param name="onlyReads">Whether the caller may call only read-only methods.</param>
    /// <param name="ct">The request's deadline.</param>
    /// <returns>The method's result, or the failure.</returns>
    ValueTask<(ByteString Reply, Failure? Failure)> CallAsync(
        string kind, string identity, string method, ByteString body, bool isProtobuf, string idempotencyKey, bool onlyReads, CancellationToken ct);
}
