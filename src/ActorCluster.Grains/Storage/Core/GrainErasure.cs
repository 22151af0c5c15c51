using ActorCluster.Keyspace;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Deletes a partition's grains, pending messages and dead letters before a restore replaces them. The sequence numbers of the outbox stay, because
/// the receivers would discard a message with a number that they know.
/// </summary>
static class GrainErasure
{
    /// <returns>Whether more may remain.</returns>
    public static bool Apply(GrainStore store, HashRange range, int atMost)
    {
        store.Locks.Remove(HashRange.All);

        // The grains that a split has moved away differ between replicas, so they must not count.
        var grains = store.Rows.ReadToDelete(GrainRows.AllGrains.From, GrainRows.AllGrains.To)
            .Select(row => GrainRows.KeyOf(row.Key))
            .Where(key => range.Contains(GrainStatePart.IdentityOf(key)))
            .Take(atMost)
            .ToArray();
        foreach (var key in grains)
        {
            store.TryGet(key, out var grain);
            store.Delete(key, grain);
            store.Collections.Delete(key);
        }

        if (grains.Length == atMost) return true;
        var messages = store.Rows.ReadToDelete(GrainRows.AllMessages.From, GrainRows.AllMessages.To).Select(row => row.Key).Take(atMost).ToArray();
        foreach (var key in messages) store.Rows.Remove(key);
        if (messages.Length == atMost) return true;
        store.Letters.Remove(HashRange.All);
        return false;
    }
}
