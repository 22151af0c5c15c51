namespace ActorCluster.Tests.Upgrades.Release2c7ade7c;

/// <summary>Describes the data that 0.7.0 stored.</summary>
/// <param name="Due">A time by which every delay and reminder is due, and no idempotency key has expired.</param>
/// <param name="Members">The names of the nodes.</param>
/// <param name="Histories">The exported history of each instance, by ID.</param>
public sealed record StoredContents(DateTimeOffset Due, string[] Members, Dictionary<string, string> Histories)
{
    /// <summary>The cluster of one node, whose coordinator has decided a split that the partition has not yet committed.</summary>
    public const string Planned = "planned";

    /// <summary>
    /// The cluster of three nodes. Two have divided the partition and still hold both halves in it, and the third stopped before the split.
    /// </summary>
    public const string Divided = "divided";

    /// <summary>How many runs of each failing message and reminder have paid, and then thrown.</summary>
    public const int PaidRuns = 3;

    /// <summary>The grain whose message has become a dead letter.</summary>
    public const string Dead = "dead";

    /// <summary>Snapshots hold the early items. The late items follow in the log.</summary>
    public static readonly string[] Rounds = ["early", "late"];

    /// <summary>There are enough customers that each half of the split has some.</summary>
    public static readonly string[] Customers = ["ann", "bob", "cem", "dee", "eve", "fay"];

    /// <summary>Gets enough data to move keys, grains and table items to files, which the halves of a split share.</summary>
    public static IEnumerable<Padding> Ballast =>
        Enumerable.Range(0, 48).Select(number => new Padding($"ballast/{number:00}", $"{number}".PadRight(32 * 1024, '.')));

    public static IEnumerable<string> IdentitiesOf(string round) => Customers.Select(customer => $"{round}-{customer}");
}

public sealed record Padding(string Key, string Text);
