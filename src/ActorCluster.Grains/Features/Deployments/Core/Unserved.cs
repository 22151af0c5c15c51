using System.Globalization;
using ActorCluster.Grains.Hosting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Deployments;

/// <summary>Finds the stored grains, reminders and sends that no available node can handle.</summary>
static class Unserved
{
    const int MaxEntries = 100;

    /// <param name="stored">What <see cref="StoredInventory"/> has found.</param>
    /// <param name="delayed">The deliveries that are being retried.</param>
    /// <param name="catalog">The builds of the nodes.</param>
    /// <param name="isBuiltIn">Returns whether every node has a kind without advertising it.</param>
    public static List<UnservedWork> Find(
        IEnumerable<UnservedWork> stored, IEnumerable<DelayedDeliveries> delayed, BuildCatalog catalog, Func<string, bool> isBuiltIn)
    {
        // An application that has scaled to zero needs no operator. The metric of waiting grains shows when it needs a node.
        var builds = catalog.AvailableBuilds.Concat(catalog.Applications.ScaledToZero).Append(catalog.Own.Build).Distinct().ToList();
        // Of a node that has advertised nothing, only the kinds are known. It is assumed to handle all that they need.
        var assumed = catalog.Members.Where(member => member.IsActive && catalog.Of(member)?.Incarnation != member.Incarnation)
            .SelectMany(member => member.Node.Kinds).ToHashSet(StringComparer.Ordinal);
        var sends = delayed.Where(d => d is { Messages: > 0, Reason: DelayReason.AwaitsDeployment or DelayReason.Unavailable })
            .Select(d => new UnservedWork { Kind = d.Kind, Method = d.MessageType, Messages = (uint)d.Messages });
        return Sum(stored.Concat(sends).Where(need => !isBuiltIn(need.Kind) && !assumed.Contains(need.Kind)).SelectMany(need => Check(need, builds)));
    }

    /// <summary>Combines the entries that lack the same code, and describes them.</summary>
    public static List<UnservedWork> Sum(IEnumerable<UnservedWork> entries) =>
    [
        .. entries.GroupBy(entry => (entry.Kind, entry.Method, entry.StateVersion))
            .OrderBy(same => same.Key.Kind, StringComparer.Ordinal).ThenBy(same => same.Key.Method, StringComparer.Ordinal)
            .Take(MaxEntries)
            .Select(same => Describe(new UnservedWork(same.First())
            {
                Grains = (uint)same.Sum(entry => entry.Grains),
                Reminders = (uint)same.Sum(entry => entry.Reminders),
                Messages = (uint)same.Sum(entry => entry.Messages),
                AtLeast = same.Any(entry => entry.AtLeast),
            })),
    ];

    static UnservedWork[] Check(UnservedWork need, List<Build> builds)
    {
        var hasKind = false;
        foreach (var build in builds)
        {
            if ((build.Find(need.Kind) ?? (need.Messages > 0 ? build.FindByAlias(need.Kind) : null)) is not { } code) continue;
            if (code.Manifest.StateVersion >= need.StateVersion && (need.Method.Length == 0 || code.Find(need.Method) is not null)) return [];
            hasKind = true;
        }

        return [hasKind ? need : new UnservedWork(need) { Method = "", StateVersion = 0 }];
    }

    static UnservedWork Describe(UnservedWork work)
    {
        var part = work.Method.Length > 0 ? $"method {DeploymentReports.NameOf(work.Method)} of "
            : work.StateVersion > 0 ? string.Create(CultureInfo.InvariantCulture, $"state version {work.StateVersion} of ")
            : "";
        var counts = new (uint Count, string Noun)[] { (work.Grains, "stored grain"), (work.Reminders, "reminder"), (work.Messages, "send") }
            .Where(c => c.Count > 0).Select(c => string.Create(CultureInfo.InvariantCulture, $"{c.Count} {c.Noun}{(c.Count == 1 ? "" : "s")}"));
        work.Text = Printable.Of($"no available node has {part}kind '{work.Kind}': {(work.AtLeast ? "at least " : "")}{string.Join(", ", counts)}");
        return work;
    }
}
