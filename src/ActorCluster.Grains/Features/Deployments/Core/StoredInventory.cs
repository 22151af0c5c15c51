using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Deployments;

namespace ActorCluster.Grains.Features.Deployments;

/// <summary>
/// Lists the code that the stored grains and reminders of a partition need. It finds every kind, but reads only the first grains of each kind and the
/// reminders that are due first, so its cost does not grow with the partition.
/// </summary>
static class StoredInventory
{
    public const int MaxGrainsPerKind = 1000;
    public const int MaxReminders = 2000;

    /// <summary>The maximum number of bytes that are read for one kind, and for all reminders.</summary>
    const int MaxBytes = 4 * 1024 * 1024;

    /// <summary>Returns one count for each kind and state version, and one for each kind and reminder method.</summary>
    /// <param name="rows">The partition's grain rows.</param>
    /// <param name="range">The partition's hashes. Rows of other hashes remain for a while after a split.</param>
    public static List<UnservedWork> Of(IRowReader rows, HashRange range)
    {
        var needs = new List<UnservedWork>();
        for (var from = GrainRows.AllGrains.From; rows.Read(from, GrainRows.AllGrains.To).FirstOrDefault() is { Key: not null } first;)
        {
            var kind = GrainStatePart.KindOf(GrainRows.KeyOf(first.Key));
            from = CollectionKeys.EndOf(GrainRows.Of(GrainStatePart.KeyOf(kind, "")));
            needs.AddRange(CountGrains(kind, rows.Read(first.Key, from), range));
        }

        needs.AddRange(CountReminders(rows, range));
        return needs;
    }

    static IEnumerable<UnservedWork> CountGrains(string kind, IEnumerable<Row> grains, HashRange range)
    {
        var (versions, bytes, isPartial) = (new List<uint>(), 0, false);
        foreach (var row in grains.Where(row => range.Contains(GrainStatePart.IdentityOf(GrainRows.KeyOf(row.Key)))))
        {
            isPartial = versions.Count == MaxGrainsPerKind || bytes >= MaxBytes;
            if (isPartial) break;
            versions.Add(GrainRows.GrainOf(row.Value).StateVersion);
            bytes += row.Value.Length;
        }

        return versions.CountBy(version => version)
            .Select(count => new UnservedWork { Kind = kind, StateVersion = count.Key, Grains = (uint)count.Value, AtLeast = isPartial });
    }

    static IEnumerable<UnservedWork> CountReminders(IRowReader rows, HashRange range)
    {
        var (methods, seen, bytes, isPartial) = (new List<(string Kind, string Method)>(), new HashSet<string>(StringComparer.Ordinal), 0, false);
        var (from, to) = GrainRows.TicksFrom(0);
        foreach (var grain in rows.Read(from, to).Select(row => GrainRows.TickOf(row.Key).Grain))
        {
            if (!range.Contains(GrainStatePart.IdentityOf(grain)) || !seen.Add(grain) || !rows.TryGet(GrainRows.Of(grain), out var value)) continue;
            isPartial = methods.Count >= MaxReminders || bytes >= MaxBytes;
            if (isPartial) break;
            methods.AddRange(GrainRows.GrainOf(value).Reminders.All.Select(reminder => (GrainStatePart.KindOf(grain), reminder.MessageType)));
            bytes += value.Length;
        }

        return methods.CountBy(method => method).Select(
            count => new UnservedWork { Kind = count.Key.Kind, Method = count.Key.Method, Reminders = (uint)count.Value, AtLeast = isPartial });
    }
}
