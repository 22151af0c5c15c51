namespace ActorCluster.Tests.Upgrades.ReleaseCa740df6;

/// <summary>Describes the data that 0.3.0 stored.</summary>
/// <param name="RemindersDue">A time by which the first tick of every reminder is due.</param>
/// <param name="Members">The names of the nodes.</param>
/// <param name="Payments">The transactions that were prepared and not resolved.</param>
public sealed record StoredContents(DateTimeOffset RemindersDue, string[] Members, List<PreparedPayment> Payments)
{
    /// <summary>The number of events of each tally. It is high enough that older events move to a collection.</summary>
    public const int Events = 260;

    /// <summary>Snapshots hold the early items. Only the log holds the late items.</summary>
    public static readonly string[] Rounds = ["early", "late"];

    /// <summary>Makes a state large enough for its changes to be logged as deltas.</summary>
    public static readonly string Description = string.Join(' ', Enumerable.Range(0, 1000));

    /// <summary>A partition moves its rows into database files only from 1 MiB on, so some grains store this text.</summary>
    public static readonly string Padding = new('p', 256 * 1024);

    public static readonly string[] PaddingNames = [.. Enumerable.Range(0, 16).Select(i => $"padding-{i}")];

    public static IEnumerable<string> Identities(string round) => Enumerable.Range(0, 4).Select(i => $"{round}-{i}");
}

/// <summary>A payment of 30 between two vaults that held 100 each. The payee is still locked.</summary>
/// <param name="Payer">The vault whose partition decides the transaction.</param>
/// <param name="Payee">A vault in another partition.</param>
/// <param name="IsCommitted">Whether the commit is recorded. Otherwise, the transaction is undecided.</param>
/// <param name="HasEffects">Whether the payee's turn has a row and a message in addition to its state.</param>
public sealed record PreparedPayment(string Payer, string Payee, bool IsCommitted, bool HasEffects);
