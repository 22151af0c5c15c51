using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using Google.Protobuf;

namespace ActorCluster.Client;

/// <summary>Reads and writes keys. Writes take effect exactly once, and reads are linearizable.</summary>
/// <remarks>
/// The inherited methods throw the same exceptions: <see cref="NotExecutedException"/>, <see cref="OutcomeUnknownException"/> and, for a watch,
/// <see cref="PositionTooOldException"/>.
/// </remarks>
public sealed class KvClient : KeyOperations
{
    readonly PartitionCaller _caller;

    internal KvClient(PartitionCaller caller, PartitionCaller waiting) : base(caller, waiting) => _caller = caller;

    /// <summary>Writes a value.</summary>
    /// <exception cref="NotExecutedException">The write had no effect.</exception>
    /// <exception cref="OutcomeUnknownException">The write may have taken effect.</exception>
    public async Task<KvWritten> PutAsync(string key, ReadOnlyMemory<byte> value, CancellationToken ct = default)
    {
        ClientLimits.CheckKey(key, nameof(key));
        ClientLimits.CheckValue(value.Length, nameof(value));
        var put = new KvPut { Key = key, Value = ByteString.CopyFrom(value.Span) };
        var reply = ReplyOf(await CallAsync(key, new KvRequest { Put = put }, ct), ct);
        return new KvWritten(reply.Partition, reply.Version, reply.Found);
    }

    /// <summary>Returns the current value of a key, or null if the key does not exist.</summary>
    /// <exception cref="NotExecutedException">The value could not be read.</exception>
    public async Task<KvValue?> GetAsync(string key, CancellationToken ct = default)
    {
        ClientLimits.CheckKey(key, nameof(key));
        var reply = ReplyOf(await CallAsync(key, new KvRequest { Get = new KvGet { Key = key } }, ct), ct);
        if (!reply.Found) return null;
        return new KvValue(reply.Value.Memory, reply.Partition, reply.Version)
        {
            ContentType = reply.ContentType,
            TimeLeft = reply.TtlMs == 0 ? null : TimeSpan.FromMilliseconds(reply.TtlMs),
            Lease = reply.Lease?.Id,
        };
    }

    /// <summary>Deletes a key. <see cref="KvWritten.Existed"/> reports whether the key existed.</summary>
    /// <exception cref="NotExecutedException">The delete had no effect.</exception>
    /// <exception cref="OutcomeUnknownException">The delete may have taken effect.</exception>
    public async Task<KvWritten> DeleteAsync(string key, CancellationToken ct = default)
    {
        ClientLimits.CheckKey(key, nameof(key));
        var reply = ReplyOf(await CallAsync(key, new KvRequest { Delete = new KvDelete { Key = key } }, ct), ct);
        return new KvWritten(reply.Partition, reply.Version, reply.Found);
    }

    /// <inheritdoc/>
    protected override Exception Error(Failure failure, string? newestPosition) =>
        newestPosition is null ? ClusterRequestException.From(failure) : new PositionTooOldException(failure.Message, newestPosition);

    ValueTask<(LinkMessage? Answer, Failure? Failure)> CallAsync(string key, KvRequest request, CancellationToken ct) =>
        _caller.CallInTimeAsync(PartitionRequest.Of(key, request), ct);

    KvReply ReplyOf((LinkMessage? Answer, Failure? Failure) result, CancellationToken ct) =>
        result.Answer?.KvReply ?? throw ErrorOf(result.Failure!, ct);
}

/// <summary>The result of a successful write.</summary>
/// <param name="Partition">The partition that holds the key.</param>
/// <param name="Version">The version of the write, which increases with every write to the partition.</param>
/// <param name="Existed">Whether the key had a value before.</param>
public readonly record struct KvWritten(uint Partition, ulong Version, bool Existed);

/// <summary>The result of reading a key.</summary>
/// <param name="Bytes">The value.</param>
/// <param name="Partition">The partition that holds the key.</param>
/// <param name="Version">The version of the write that set the value.</param>
public sealed record KvValue(ReadOnlyMemory<byte> Bytes, uint Partition, ulong Version)
{
    /// <summary>Gets the content type that the writer specified, or an empty string if there is none.</summary>
    public string ContentType { get; init; } = "";

    /// <summary>Gets the time until the key expires, or null if it does not expire.</summary>
    public TimeSpan? TimeLeft { get; init; }

    /// <summary>Gets the id of the lease that the key is attached to, or null if it has none.</summary>
    public string? Lease { get; init; }
}
