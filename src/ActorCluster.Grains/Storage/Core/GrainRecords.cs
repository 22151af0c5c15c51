using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>Builds the archive records of a partition's grains. A record has the key of its row, by which readers find a grain.</summary>
static class GrainRecords
{
    public static ArchiveSection SectionOf(byte space, bool isRemoval) => space switch
    {
        GrainRows.Grains => ArchiveSection.Grains,
        CollectionKeys.Rows => ArchiveSection.Collections,
        CollectionKeys.Garbage when !isRemoval => ArchiveSection.Collections,
        GrainRows.Messages => ArchiveSection.Messages,
        GrainRows.DeadLetters => ArchiveSection.DeadLetters,
        _ => ArchiveSection.None,
    };

    public static IEnumerable<ArchiveRecord> Of(CapturedLayer layer, IRowReader rows)
    {
        var grains = rows.Read(GrainRows.AllGrains.From, GrainRows.AllGrains.To);
        var messages = rows.Read(GrainRows.AllMessages.From, GrainRows.AllMessages.To);
        var letters = rows.Read([GrainRows.DeadLetters], [GrainRows.DeadLetters + 1]);
        return layer.RecordsOf(ArchiveSection.Grains, rows, grains, row => GrainOf(row, layer.Range))
            .Concat(layer.IsBase
                ? layer.RecordsOf(ArchiveSection.Collections, rows, CollectionChunks.RowsOf(rows, layer.Range), CollectionRowOf)
                : ChangedCollections(layer, rows))
            .Concat(layer.RecordsOf(ArchiveSection.Messages, rows, messages, MessageOf))
            .Concat(layer.RecordsOf(ArchiveSection.DeadLetters, rows, letters, LetterOf))
            .Append(ArchiveRecord.Replacing(ArchiveSection.GrainLocks))
            .Concat(GrainLocks.Read(rows).Select(
                locked => ArchiveRecord.Of(ArchiveSection.GrainLocks, GrainLocks.RowOf(locked), new GrainStates { Locks = { locked } })));
    }

    /// <summary>Each replica removes garbage at its own pace, so a dropped collection is recorded by its prefix instead of its rows.</summary>
    static IEnumerable<ArchiveRecord> ChangedCollections(CapturedLayer layer, IRowReader rows)
    {
        var changed = layer.Changed(ArchiveSection.Collections, ArchiveRecord.KeyOrder).ToLookup(key => key[0]);
        var dropped = new SortedSet<byte[]>(changed[CollectionKeys.Garbage].Select(CollectionKeys.PrefixOfMarker), ArchiveRecord.KeyOrder);
        var hasGarbage = rows.Read(CollectionKeys.AllGarbage.From, CollectionKeys.AllGarbage.To).Any();
        foreach (var key in changed[CollectionKeys.Rows].Where(key => !dropped.Contains(key)).Concat(dropped).Order(ArchiveRecord.KeyOrder))
        {
            var value = rows.TryGet(key, out var stored) && !(hasGarbage && IsGarbage(rows, key)) ? CollectionRowOf(new Row(key, stored)) : null;
            yield return ArchiveRecord.Of(ArchiveSection.Collections, key, value) with { DropsPrefix = dropped.Contains(key) };
        }
    }

    static bool IsGarbage(IRowReader rows, byte[] key) =>
        rows.Read(CollectionKeys.AllGarbage.From, [.. CollectionKeys.MarkerOf(key), 0], backwards: true).FirstOrDefault().Key is { } marker
        && key.AsSpan().StartsWith(CollectionKeys.PrefixOfMarker(marker));

    static GrainStates? GrainOf(Row row, HashRange range)
    {
        var key = GrainRows.KeyOf(row.Key);
        return range.Contains(GrainStatePart.IdentityOf(key)) ? new() { Grains = { GrainChunks.StateOf(key, GrainRows.GrainOf(row.Value)) } } : null;
    }

    static GrainStates CollectionRowOf(Row row)
    {
        var prefix = CollectionKeys.PrefixIn(row.Key);
        var grain = CollectionKeys.GrainOf(prefix);
        var owner = new GrainCollectionRows { Kind = GrainStatePart.KindOf(grain), Identity = GrainStatePart.IdentityOf(grain) };
        owner.Rows.Add(new CollectionRow { Key = CollectionKeys.Relative(prefix, row.Key), Value = row.Value });
        return new GrainStates { Collections = { owner } };
    }

    static GrainStates MessageOf(Row row)
    {
        var pending = PendingMessage.Parser.ParseFrom(row.Value);
        return new GrainStates { Channels = { new ChannelState { Partition = pending.Message.Partition, Pending = { pending } } } };
    }

    static GrainStates LetterOf(Row row)
    {
        var letter = DeadLetter.Parser.ParseFrom(row.Value);
        letter.Id = GrainRows.DeadLetterOf(row.Key).ToString();
        return new GrainStates { DeadLetters = { letter } };
    }
}
