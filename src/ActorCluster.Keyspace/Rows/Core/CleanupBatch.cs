namespace ActorCluster.Keyspace.Rows;

/// <summary>Bounds one step of a cleanup, during which a replica serves no request and sends no heartbeat.</summary>
static class CleanupBatch
{
    const int MaxBytes = 4 << 20;

    public static (List<T> Items, bool MayHaveMore) Take<T>(IEnumerable<T> source, int maxItems, Func<T, int> bytesOf)
    {
        var items = new List<T>();
        var bytes = 0;
        foreach (var item in source)
        {
            items.Add(item);
            bytes += bytesOf(item);
            if (items.Count >= maxItems || bytes >= MaxBytes) return (items, true);
        }

        return (items, false);
    }
}
