using System.Globalization;
using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Calls;

/// <summary>The names and limits on which the shards of keyed topics and their callers agree.</summary>
static class TopicShards
{
    public const string Kind = "topic-shard";
    public const string CatalogKind = "topic-catalog";
    public const string CatalogIdentity = "all";

    /// <summary>The maximum total size of the events that one turn appends.</summary>
    public const int AppendBytes = 128 * 1024;

    const int MaxNameLength = 128;
    const int MaxShards = 256;
    const int Mebibyte = 1024 * 1024;

    /// <summary>The size of an event's two rows, apart from the event itself.</summary>
    const int OverheadBytes = 128;

    public static string IdentityOf(string topic, int shard) => string.Create(CultureInfo.InvariantCulture, $"{topic}/{shard}");

    /// <exception cref="ArgumentException">The identity is not that of a shard.</exception>
    public static (string Topic, int Shard) Parse(string identity) =>
        identity.Split('/') is [var topic, var number] && byte.TryParse(number, CultureInfo.InvariantCulture, out var shard)
        && identity == IdentityOf(topic, shard)
            ? (CheckedName(topic), shard)
            : throw new ArgumentException("Invalid identity of a shard; expected topic/number.", nameof(identity));

    /// <summary>Returns the key of the handler that subscribes a kind to a topic.</summary>
    public static string HandlerOf(string topic) => "events:" + topic;

    public static string NoSuchTopic(string topic) => $"there is no keyed topic '{topic}'; a keyed topic exists from its first event on";

    public static int NumberOf(string key, int shards)
    {
        var bytes = Encoding.UTF8.GetByteCount(key);
        if (bytes is 0 or > KeyedTopic.MaxKeyBytes)
            throw new ArgumentException($"key has {bytes} bytes; 1 to {KeyedTopic.MaxKeyBytes} are allowed", nameof(key));
        return (int)(StableHash.Of(key) % (ulong)shards);
    }

    /// <summary>Returns the size that an event counts for. It does not change when the shard assigns its position and time.</summary>
    public static int SizeOf(TopicEvent e) =>
        OverheadBytes + (2 * Encoding.UTF8.GetByteCount(e.Key)) + Encoding.UTF8.GetByteCount(e.MessageType) + e.Message.Length
        + Encoding.UTF8.GetByteCount(e.TraceParent);

    public static TopicEvent EventOf(KeyedTopic topic, string key, object message)
    {
        var written = GrainTopics.PublishOf(topic.Name, message);
        return new TopicEvent { Key = key, MessageType = written.MessageType, Message = written.Message, TraceParent = GrainTracing.Sent };
    }

    public static Task<TReply> CallAsync<TMessage, TReply>(IGrainCaller caller, string topic, int shard, TMessage message, CancellationToken ct)
        where TMessage : class, IMessage<TMessage>, new()
        where TReply : class, IMessage<TReply>, new() =>
        GrainTopics.CallAsync<TMessage, TReply>(caller, Kind, IdentityOf(topic, shard), message, ct);

    public static Task<TReply> CallCatalogAsync<TMessage, TReply>(IGrainCaller caller, TMessage message, CancellationToken ct)
        where TMessage : class, IMessage<TMessage>, new()
        where TReply : class, IMessage<TReply>, new() =>
        GrainTopics.CallAsync<TMessage, TReply>(caller, CatalogKind, CatalogIdentity, message, ct);

    public static string CheckedName(string name) =>
        name.Length is > 0 and <= MaxNameLength && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
            ? name
            : throw new ArgumentException(
                $"The name of a keyed topic must have 1 to {MaxNameLength} ASCII letters, digits, dots, hyphens and underscores.", nameof(name));

    public static int CheckedCount(long shards) => shards is >= 1 and <= MaxShards
        ? (int)shards
        : throw new ArgumentOutOfRangeException(nameof(shards), shards, $"A topic can have 1 to {MaxShards} shards.");

    public static int CheckedBytes(long maxShardBytes) => maxShardBytes is >= Mebibyte and <= 64 * Mebibyte
        ? (int)maxShardBytes
        : throw new ArgumentOutOfRangeException(nameof(maxShardBytes), maxShardBytes, "The size of a shard must be 1 to 64 MiB.");

    public static TimeSpan CheckedRetention(TimeSpan retention) => retention >= TimeSpan.FromSeconds(1)
        ? retention
        : throw new ArgumentOutOfRangeException(nameof(retention), retention, "The retention must be at least 1 s.");
}
