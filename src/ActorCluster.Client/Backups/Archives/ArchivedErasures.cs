using System.Globalization;
using ActorCluster.Calls;
using ActorCluster.Calls.Transfer;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Google.Protobuf.Collections;

namespace ActorCluster.Client.Backups;

/// <summary>
/// The erasures that came after a point, which every reader of that point applies. They have files of their own, so that a point never depends on
/// the data of a later one. An instance is immutable.
/// </summary>
sealed class ArchivedErasures
{
    public const string Prefix = "erasures-";

    /// <summary>The capability level from which a cluster knows erasures.</summary>
    public const uint Level = 11;

    /// <summary>The row of an erased subscriber stays, because other records count it. The topic removes it with its next event.</summary>
    static readonly ByteString EndedSubscription = ByteString.CopyFromUtf8(ErasureRules.EndedSubscription.ToString(CultureInfo.InvariantCulture));

    readonly HashSet<ulong> _hashes = [];
    readonly HashSet<ByteString> _digests = [];

    ArchivedErasures()
    {
    }

    public static ArchivedErasures None { get; } = new();

    /// <summary>Gets the number of the last point that has brought one of the erasures, or 0 if there is none.</summary>
    public ulong LastPoint { get; private set; }

    public bool IsEmpty => LastPoint == 0;

    /// <summary>Writes the erasures that the last point lacks, and gives the next point its mark. That point must be written afterward.</summary>
    public static async Task WriteAsync(
        Archive archive, ArchivePoint last, ArchivePoint next, IEnumerable<ErasureRecord> captured, ulong random, CancellationToken ct)
    {
        var file = new ArchiveErasures { Records = { captured.Where(record => Follows(record, last)) } };
        (file.Point, file.PreviousFile) = (next.Number, last.ErasureFile);
        (next.ErasureMark, next.ErasureFile) = (last.ErasureMark, last.ErasureFile);
        if (file.Records.Count == 0) return;
        next.ErasureMark = ErasureRules.After(last.ErasureMark, next.Number, next.TakenMs, file.Records.Min(record => record.DelayMs));
        var name = next.ErasureFile = string.Create(CultureInfo.InvariantCulture, $"{Archive.NameOf(Prefix, next.Number)}-{random:x16}");
        if (!await archive.TryWriteAsync(name, file, ct)) throw new BackupException($"another node has written {name} to {archive.Place}");
    }

    /// <exception cref="BackupException">A file is missing or corrupt.</exception>
    public static async Task<ArchivedErasures> ReadAsync(Archive archive, ArchivePoint point, bool isNewest, CancellationToken ct)
    {
        var newest = isNewest ? point : await archive.NewestAsync(point.Number, (await archive.RequireRangeAsync(ct)).Last, ct);
        var erasures = new ArchivedErasures();
        var loss = await ReadFilesAsync(archive, point.Number, newest, file =>
        {
            foreach (var record in file.Records.Where(record => Follows(record, point)))
            {
                erasures._hashes.Add(record.Hash);
                erasures._digests.UnionWith(record.Digests);
                erasures.LastPoint = Math.Max(erasures.LastPoint, file.Point);
            }
        }, ct);
        return loss is not var (_, damage) ? erasures : throw new BackupException(
            $"{damage}, so this point would bring erased data back; replace that file from a copy, or use a later point, "
            + "which 'actorctl backup verify' lists");
    }

    /// <summary>Reads the files that a point needs, newest first. The newest point names the first one, and each file names the next.</summary>
    /// <returns>Null, or the first damage. It affects all points before that number.</returns>
    public static async Task<(ulong Number, string Damage)?> ReadFilesAsync(
        Archive archive, ulong point, ArchivePoint? newest, Action<ArchiveErasures> use, CancellationToken ct)
    {
        // Only a listing finds the files of points that are damaged or lost. A name with a dot is that of an unfinished file.
        var unnamed = await archive.Place.ListAsync(Prefix, ct)
            .Where(name => Archive.NumberOf(Prefix, name) > (newest?.Number ?? point) && !name.Contains('.', StringComparison.Ordinal))
            .ToListAsync(ct);
        var names = new SortedSet<string>([.. unnamed, newest?.ErasureFile ?? ""], StringComparer.Ordinal);
        while (names.Max is { } name && Archive.NumberOf(Prefix, name) is { } number && number > point)
        {
            names.Remove(name);
            try
            {
                var file = await archive.ReadAsync(name, ArchiveErasures.Parser, ct);
                if (file.Point != number) return (number, $"{name} is corrupt: it belongs to point {file.Point}");
                if (Archive.NumberOf(Prefix, file.PreviousFile) < number) names.Add(file.PreviousFile);
                use(file);
            }
            catch (Exception e) when (Archive.DamageOf(name, e) is { } damage)
            {
                return (number, damage);
            }
        }

        return null;
    }

    /// <summary>Returns whether an identity was erased from a kind or a topic.</summary>
    public bool IsErased(string name, string identity) =>
        _hashes.Contains(StableHash.Of(identity)) && _digests.Contains(ErasureRules.DigestOf(name, identity));

    /// <summary>Returns a record without its erased data. If nothing remains, it is a deletion.</summary>
    public ArchiveRecord Apply(ArchiveRecord record)
    {
        if (IsEmpty || record.Value is null || record.Section is < ArchiveSection.Grains or > ArchiveSection.GrainLocks) return record;
        return record with { Value = Apply(record.Value) is { IsEmpty: false } rest ? rest : null };
    }

    /// <summary>Removes the erased data from a piece. The boundaries of the pieces stay, because a resumed restore depends on them.</summary>
    public PartitionSnapshot Apply(PartitionSnapshot piece)
    {
        foreach (var part in piece.Parts.Where(part => !IsEmpty && part.Part == Restore.GrainsPart)) part.State = Apply(part.State);
        return piece;
    }

    static bool Follows(ErasureRecord record, ArchivePoint point) =>
        point.Chains.Any(chain => chain.FirstHash <= record.Hash && record.Hash <= chain.LastHash && chain.Version < record.Version);

    /// <summary>Returns the name under which a shard's events are erased.</summary>
    static string TopicOf(string shard) => TopicShards.HandlerOf(shard.Split('/')[0]);

    static void Remove<T>(RepeatedField<T> items, Func<T, bool> isErased)
    {
        for (var i = items.Count - 1; i >= 0; i--)
            if (isErased(items[i])) items.RemoveAt(i);
    }

    static T? TryParse<T>(MessageParser<T> parser, ByteString value) where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(value);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    ByteString Apply(ByteString chunk)
    {
        var states = GrainStates.Parser.ParseFrom(chunk);
        Remove(states.Grains, grain => IsErased(grain.Kind, grain.Identity));
        Remove(states.Collections, owner => IsErased(owner.Kind, owner.Identity));
        Remove(states.DeadLetters, letter => ErasureRules.IsOf(letter, IsErased));
        Remove(states.Locks, locked => IsErased(locked.Turn.Kind, locked.Turn.Identity));
        foreach (var topic in states.Grains.Where(grain => grain.Kind == GrainTopics.Kind)) topic.State = WithoutSubscribers(topic.State);
        foreach (var row in states.Collections.Where(owner => owner.Kind == GrainTopics.Kind).SelectMany(topic => topic.Rows))
            if (IsErasedSubscriber(row.Key)) row.Value = EndedSubscription;
        foreach (var shard in states.Collections.Where(owner => owner.Kind == TopicShards.Kind))
            foreach (var row in shard.Rows) row.Value = WithoutEvents(TopicOf(shard.Identity), row.Value);
        foreach (var effects in states.Locks.Select(locked => locked.Turn.Effects).OfType<TurnEffects>())
            Remove(effects.Messages, message => IsErased(message.Kind, message.Identity));
        foreach (var pending in states.Channels.SelectMany(channel => channel.Pending)) pending.Message = MessageOf(pending);
        return states.ToByteString();
    }

    /// <summary>What an erased grain had sent is still delivered, unless it would subscribe the grain or publish its events again.</summary>
    OutgoingMessage MessageOf(PendingMessage pending)
    {
        var (message, isOrphan) = (pending.Message, IsErased(pending.Sender.Kind, pending.Sender.Identity));
        if (isOrphan) message = ErasureRules.OrphanOf(message);
        if (ErasureRules.IsFor(pending, IsErased) || (isOrphan && message.MessageType == TopicSubscribe.Descriptor.FullName))
            return ErasureRules.VoidOf(message);
        if (message.Kind != TopicShards.Kind || message.MessageType != TopicAppend.Descriptor.FullName) return message;
        var (append, topic) = (TopicAppend.Parser.ParseFrom(message.Message), TopicOf(message.Identity));
        for (var i = 0; i < append.Events.Count; i++)
            if (IsErased(topic, append.Events[i].Key)) append.Events[i] = ErasureRules.Erase(append.Events[i]);
        return new OutgoingMessage(message) { Message = append.ToByteString() };
    }

    ByteString WithoutSubscribers(ByteString bytes)
    {
        var topic = TopicState.Parser.ParseFrom(bytes);
        topic.SentSubscribers -= (uint)topic.Subscribers.Take((int)topic.SentSubscribers).Count(HasEnded);
        Remove(topic.Subscribers, HasEnded);
        return topic.ToByteString();

        bool HasEnded(TopicSubscriber subscriber) => IsErased(subscriber.Grain.Kind, subscriber.Grain.Identity);
    }

    /// <summary>Of a topic's rows, only those of subscribers have the key of a grain.</summary>
    bool IsErasedSubscriber(ByteString relativeKey) =>
        CollectionShapes.TextKeyOf(relativeKey)?.Split('/', 2) is [var kind, var identity] && IsErased(kind, identity);

    /// <summary>A row does not name its collection. Of a shard's values, only events and parked keys have a key in these fields.</summary>
    ByteString WithoutEvents(string topic, ByteString value)
    {
        if (TryParse(TopicEvent.Parser, value) is { Position: > 0, MessageType.Length: > 0 } stored && IsErased(topic, stored.Key))
            return ErasureRules.Erase(stored).ToByteString();
        return TryParse(TopicParkedKey.Parser, value) is { Subscription.Length: > 0, Position: > 0 } parked && IsErased(topic, parked.Key)
            ? new TopicParkedKey(parked) { Failure = "the event has been erased" }.ToByteString()
            : value;
    }
}
