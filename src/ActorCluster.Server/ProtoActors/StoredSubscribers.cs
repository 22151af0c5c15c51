using System.Collections.Immutable;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Proto.Cluster.PubSub;

namespace ActorCluster;

/// <summary>The subscribers of one <see cref="DurableTopic"/>, which a key stores so that they outlast its node.</summary>
sealed partial class StoredSubscribers(KvRouter keys, ILogger logger)
{
    /// <summary>The version of the key, or 0 if it does not exist. It keeps a superseded activation from writing.</summary>
    ulong _version;

    public string Topic { get; private set; } = "";

    /// <summary>Gets the subscribers in the form of <see cref="SubscriberProcesses.ToStored"/>.</summary>
    public ImmutableHashSet<SubscriberIdentity> All { get; private set; } = [];

    string Key => $"{TopicActor.Kind}/{Topic}";

    /// <exception cref="InvalidOperationException">The key is unavailable.</exception>
    public async Task LoadAsync(string topic)
    {
        Topic = topic;
        var stored = await keys.ExecuteAsync(Key, new KvRequest { Get = new KvGet { Key = Key } }, CancellationToken.None).ConfigureAwait(false);
        if (stored.Failure is { } failure) throw new InvalidOperationException($"The key '{Key}' is unavailable: {failure.Message}");
        (_version, All) = (stored.Found ? stored.Version : 0, [.. Subscribers.Parser.ParseFrom(stored.Value).Subscribers_]);
    }

    /// <summary>Returns whether the subscribers are stored. If not, the key may have either value.</summary>
    public async Task<bool> TrySaveAsync(ImmutableHashSet<SubscriberIdentity> next)
    {
        if (next.SetEquals(All)) return true;
        var condition = _version == 0
            ? new KvCondition { NoneMatch = new KvVersions { Any = true } }
            : new KvCondition { Match = new KvVersions { Versions = { _version } } };
        var value = new Subscribers { Subscribers_ = { next } }.ToByteString();
        var request = next.IsEmpty
            ? new KvRequest { Delete = new KvDelete { Key = Key, Condition = condition } }
            : new KvRequest { Put = new KvPut { Key = Key, Value = value, Condition = condition } };
        var reply = await keys.ExecuteAsync(Key, request, CancellationToken.None).ConfigureAwait(false);
        if (reply.Failure is { } failure) LogNotStored(Topic, failure.Message);
        else (_version, All) = (next.IsEmpty ? 0 : reply.Version, next);
        return reply.Failure is null;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Topic '{Topic}' starts again, because its subscribers were not stored: {Reason}")]
    partial void LogNotStored(string topic, string reason);
}
