using System.Runtime.CompilerServices;
using ActorCluster.Calls.Transfer;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Cli.Rewinds;

/// <summary>Converts the collection rows of a grain in a backup to the form that an import takes.</summary>
static class ArchivedCollections
{
    /// <summary>Returns the collections in pieces of bounded size. The descriptions precede all items.</summary>
    public static async IAsyncEnumerable<TransferCollection> ReadAsync(ArchivedGrain grain, [EnumeratorCancellation] CancellationToken ct)
    {
        var described = new List<Described>();
        Described? current = null;
        TransferCollection? piece = null;
        var bytes = 0;
        await foreach (var row in grain.ReadRowsAsync(ct))
        {
            if (CollectionShapes.NameOf(row.Key) is { } name && !name.StartsWith(CollectionShapes.StagedPrefix, StringComparison.Ordinal))
                described.Add(new(name, CollectionInfo.Parser.ParseFrom(row.Value)));

            // Other rows are the header, and the items of cleared or staged collections.
            if (current?.Owns(row.Key) != true) current = described.Find(collection => collection.Owns(row.Key));
            if (current is null) continue;
            if (piece?.Name != current.Name || bytes >= TransferLimits.BatchBytes)
            {
                if (piece is not null) yield return piece;
                piece = CollectionShapes.Describe(current.Name, current.Info.Shape);
                bytes = 0;
            }

            piece.Items.Add(CollectionShapes.ItemOf(piece.KeyType, row.Key.Span[current.Info.Prefix.Length..], row.Value));
            bytes += TransferSizes.Of(piece.Items[^1]);
        }

        if (piece is not null) yield return piece;
    }

    sealed record Described(string Name, CollectionInfo Info)
    {
        public bool Owns(ByteString key) => key.Span.StartsWith(Info.Prefix.Span);
    }
}
