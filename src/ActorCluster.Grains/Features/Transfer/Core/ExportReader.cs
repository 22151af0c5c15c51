using ActorCluster.Calls.Transfer;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Transfer;

/// <summary>Reads the grains of a kind from a view of a partition's rows. It runs no application code.</summary>
sealed class ExportReader(IRowView rows, string kind)
{
    /// <summary>The maximum number of grains that one page examines. After a split or a merge, many of them are outside its range.</summary>
    const int MaxExamined = 16 * 1024;

    public TransferReply Read(ExportPage page)
    {
        var range = new HashRange(page.FirstHash, page.LastHash);
        var reply = new TransferReply { Undelivered = page.CountsUndelivered ? CountUndelivered(range) : 0 };
        var (free, examined) = ((int)Math.Min(page.MaxBytes, TransferLimits.BatchBytes), 0);
        foreach (var row in rows.Read([.. RowOf(page.After), 0], CollectionKeys.EndOf(RowOf(""))))
        {
            var identity = GrainStatePart.IdentityOf(GrainRows.KeyOf(row.Key));
            if (range.Contains(identity))
            {
                var grain = HeadOf(identity, GrainRows.GrainOf(row.Value));
                var isWhole = AddItems(grain, new ExportPart()) is null;
                var bytes = TransferSizes.Of(grain);
                // The caller holds a page of every partition, so it reads a grain that exceeds its share only when that grain is next.
                reply.Grains.Add(isWhole && bytes <= page.MaxBytes ? grain : new TransferGrain { Identity = identity, IsLarge = true });
                free -= bytes;
            }

            if (free > 0 && ++examined < MaxExamined) continue;
            reply.NextAfter = identity;
            break;
        }

        return reply;
    }

    /// <returns>The part, or null if these rows have another version of the grain.</returns>
    public TransferReply? Read(ExportPart part)
    {
        var stored = rows.TryGet(RowOf(part.Identity), out var row) ? GrainRows.GrainOf(row) : StoredGrain.New;
        if (part.Version > 0 && part.Version != stored.Version) return null;
        if (row is null) return new TransferReply();
        var grain = part.Version == 0 ? HeadOf(part.Identity, stored) : new TransferGrain { Identity = part.Identity };
        return new TransferReply { NextPart = AddItems(grain, new ExportPart(part) { Version = stored.Version }), Grains = { grain } };
    }

    static TransferGrain HeadOf(string identity, StoredGrain stored)
    {
        var grain = new TransferGrain { Identity = identity, StateVersion = stored.StateVersion, Reminders = { stored.Reminders.All } };
        grain.IfVersion = stored.Version;
        grain.Changes.Add(stored.Changes.ToList());
        // Some protobuf messages are valid JSON too, but none that begins with a brace or a bracket.
        if (stored.State.Span is [(byte)'{' or (byte)'[', ..] && JsonLineText.Fits(stored.State)) grain.StateJson = stored.State;
        else if (!stored.State.IsEmpty) grain.StateBytes = stored.State;
        return grain;
    }

    /// <returns>The position of the first item that did not fit, or null.</returns>
    ExportPart? AddItems(TransferGrain grain, ExportPart from)
    {
        var owner = CollectionKeys.PrefixOf(GrainStatePart.KeyOf(kind, grain.Identity));
        if (!rows.TryGet(CollectionKeys.Stored(owner, CollectionKeys.Header), out _)) return null;
        var (infos, free) = (CollectionKeys.InfosOf(owner), TransferLimits.BatchBytes);
        foreach (var row in rows.Read(from.Collection.IsEmpty ? infos.From : CollectionKeys.Stored(owner, from.Collection), infos.To))
        {
            var (name, relative) = (OrderedText.Read(row.Key.AsSpan(infos.From.Length)), CollectionKeys.Relative(owner, row.Key));
            if (name.StartsWith(CollectionShapes.StagedPrefix, StringComparison.Ordinal)) continue;
            var info = CollectionInfo.Parser.ParseFrom(row.Value);
            var (collection, items) = (CollectionShapes.Describe(name, info.Shape), CollectionKeys.Stored(owner, info.Prefix));
            var first = relative.Equals(from.Collection) ? CollectionKeys.Stored(items, from.Item) : items;
            foreach (var item in rows.Read(first, CollectionKeys.EndOf(items)))
            {
                if (free <= 0) return new ExportPart(from) { Collection = relative, Item = CollectionKeys.Relative(items, item.Key) };
                if (collection.Items.Count == 0) grain.Collections.Add(collection);
                collection.Items.Add(CollectionShapes.ItemOf(collection.KeyType, item.Key.AsSpan(items.Length), item.Value));
                free -= TransferSizes.Of(collection.Items[^1]);
            }
        }

        return null;
    }

    ulong CountUndelivered(HashRange range) =>
        (ulong)new OutboxView(rows).Messages.Count(message => message.Sender.Kind == kind && range.Contains(message.Sender.Identity))
        + (ulong)DeadLetterQueue.Read(rows, range).Count(letter => letter.SenderKind == kind);

    byte[] RowOf(string identity) => GrainRows.Of(GrainStatePart.KeyOf(kind, identity));
}
