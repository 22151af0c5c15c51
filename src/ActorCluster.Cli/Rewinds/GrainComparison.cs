using ActorCluster.Calls.Transfer;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Cli.Rewinds;

/// <summary>Compares a live grain with the one that would replace it, in bounded memory.</summary>
sealed class GrainComparison(TransferCalls calls, CancellationToken ct)
{
    readonly Differences _differences = new();

    /// <param name="earlier">The grain from the backup, without its collections.</param>
    /// <param name="reminders">Its reminders, which are compared even if the rewind keeps the current ones.</param>
    /// <param name="collections">The pieces of its collections, which are read once for each collection.</param>
    public async Task<IReadOnlyList<string>> CompareAsync(
        TransferGrain earlier, IReadOnlyList<ReminderState> reminders, IAsyncEnumerable<TransferCollection> collections)
    {
        var first = await calls.ReadAsync(new ExportPart { Identity = earlier.Identity }, ct);
        var live = first.Grains.SingleOrDefault() ?? new();
        var isBinary = earlier.StateBytes.Span is [not ((byte)'{' or (byte)'['), ..];
        _differences.Add("state", StateOf(live), StateOf(isBinary ? await calls.DescribeAsync(earlier, ct) : earlier));
        foreach (var name in live.Reminders.Concat(reminders).Select(reminder => reminder.Name).Distinct())
        {
            var path = earlier.Rewind.KeepsReminders ? $"(only with --reminders) reminder {name}" : $"reminder {name}";
            Compare(path, live.Reminders.FirstOrDefault(now => now.Name == name), reminders.FirstOrDefault(then => then.Name == name));
        }

        var names = collections.Select(piece => piece.Name).Distinct().Order(StringComparer.Ordinal);
        await CompareAsync(ItemsOf(LivePiecesAsync(first)), ItemsOf(names.SelectMany(name => collections.Where(piece => piece.Name == name))));
        return _differences.Lines;
    }

    static ByteString? StateOf(TransferGrain grain) => Array.Find([grain.StateJson, grain.ViewJson, grain.StateBytes], bytes => !bytes.IsEmpty);

    static string? TextOf(ReminderState? reminder) =>
        reminder is null ? null : $"{PointInTime.Format(Calls.DueTimes.Of(reminder.DueMs))} {reminder.MessageType}";

    void Compare(string path, ReminderState? now, ReminderState? earlier)
    {
        _differences.Add(path, TextOf(now), TextOf(earlier));
        if (now is null || earlier is null) return;
        _differences.Add($"{path} schedule", now.Schedule?.ToString(), earlier.Schedule?.ToString());
        _differences.Add($"{path} arguments", now.Message, earlier.Message);
    }

    /// <summary>Merges two sequences that are ordered by collection and key.</summary>
    async Task CompareAsync(IAsyncEnumerable<Item> live, IAsyncEnumerable<Item> earlier)
    {
        await using var former = earlier.GetAsyncEnumerator(ct);
        var hasFormer = await former.MoveNextAsync();
        await foreach (var item in live)
        {
            while (hasFormer && former.Current.Precedes(item)) await TakeFormerAsync(now: null);
            if (hasFormer && !item.Precedes(former.Current)) await TakeFormerAsync(item.Value);
            else _differences.Add(item.Path, item.Value, null);
        }

        while (hasFormer) await TakeFormerAsync(now: null);

        async Task TakeFormerAsync(ByteString? now)
        {
            _differences.Add(former.Current.Path, now, former.Current.Value);
            hasFormer = await former.MoveNextAsync();
        }
    }

    async IAsyncEnumerable<TransferCollection> LivePiecesAsync(TransferReply first)
    {
        for (var reply = first; reply is not null; reply = reply.NextPart is { } next ? await calls.ReadAsync(next, ct) : null)
        {
            foreach (var piece in reply.Grains.SelectMany(grain => grain.Collections)) yield return piece;
        }
    }

    static async IAsyncEnumerable<Item> ItemsOf(IAsyncEnumerable<TransferCollection> pieces)
    {
        Item? last = null;
        await foreach (var piece in pieces)
        {
            foreach (var item in piece.Items)
            {
                var index = last?.Collection == piece.Name ? last.Index + 1 : 0;
                yield return last = piece.KeyType.Length == 0
                    ? new Item(piece.Name, index, ByteString.Empty, $"{piece.Name}[{index}]", item.Value)
                    : new Item(piece.Name, 0, CollectionShapes.KeyOf(piece, item), $"{piece.Name}[{item.KeyText}]", item.Value);
            }
        }
    }

    /// <summary>An item of a list has an index, and an item of a dictionary has a key.</summary>
    sealed record Item(string Collection, long Index, ByteString Key, string Path, ByteString Value)
    {
        public bool Precedes(Item other)
        {
            if (Collection != other.Collection) return string.CompareOrdinal(Collection, other.Collection) < 0;
            return Index == other.Index ? Key.Span.SequenceCompareTo(other.Key.Span) < 0 : Index < other.Index;
        }
    }
}
