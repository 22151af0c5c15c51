using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls.Transfer;

/// <summary>Measures grains and items, and divides them into batches.</summary>
static class TransferSizes
{
    public static int Of(TransferItem item) => TransferLimits.RowBytes + item.CalculateSize();

    public static int Of(TransferGrain grain) => (TransferLimits.RowBytes * (1 + ItemsOf(grain))) + grain.CalculateSize();

    public static int ItemsOf(TransferGrain grain) => grain.Collections.Sum(collection => collection.Items.Count);

    /// <summary>Divides values into batches. Only a batch with a single value can exceed <see cref="TransferLimits.BatchBytes"/>.</summary>
    public static IEnumerable<List<T>> Batches<T>(IEnumerable<T> values, Func<T, int> sizeOf)
    {
        var (batch, bytes) = (new List<T>(), 0);
        foreach (var value in values)
        {
            var size = sizeOf(value);
            if (batch.Count > 0 && bytes + size > TransferLimits.BatchBytes)
            {
                yield return batch;
                (batch, bytes) = ([], 0);
            }

            batch.Add(value);
            bytes += size;
        }

        if (batch.Count > 0) yield return batch;
    }

    /// <summary>Shortens a message that may quote a user's text of any length.</summary>
    public static string Shorten(string message) => message.Length <= TransferLimits.MessageLength
        ? message
        : $"{string.Concat(message.EnumerateRunes().Take(TransferLimits.MessageLength))}...";
}
