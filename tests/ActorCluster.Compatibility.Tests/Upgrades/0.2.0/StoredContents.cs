namespace ActorCluster.Tests.Upgrades.Release982f35f;

/// <summary>Describes the data that 0.2.0 stored. The instance members are the values that the release generated itself.</summary>
/// <param name="RemindersDue">A time by which the first tick of every reminder, except the calendar's, is due.</param>
/// <param name="ClusterId">The cluster's identifier.</param>
/// <param name="Members">The uid of each member, by name.</param>
/// <param name="Partitions">The first hash of each partition after the split.</param>
/// <param name="Leases">The lease of each round.</param>
/// <param name="Tokens">The secret of each token, by name. Only this test data accepts them.</param>
public sealed record StoredContents(
    DateTimeOffset RemindersDue,
    string ClusterId,
    Dictionary<string, ulong> Members,
    ulong[] Partitions,
    Dictionary<string, string> Leases,
    Dictionary<string, string> Tokens)
{
    /// <summary>The early items are written before the split, and snapshots hold them. Only the log holds the late items.</summary>
    public static readonly string[] Rounds = ["early", "late"];

    public static readonly Line[] Lines =
    [
        new("Käse <&> 鍵", 12.50m, new DateTimeOffset(2026, 3, 4, 5, 6, 7, TimeSpan.FromHours(2)), Priority.High, new Guid(1, 2, 3, new byte[8])),
        new("refund", -0.01m, DateTimeOffset.UnixEpoch, Priority.Low, null),
    ];

    /// <summary>A partition moves its rows into database files only from 1 MiB on, so each store on disk also holds these large values.</summary>
    public static readonly string Padding = new('p', 256 * 1024);

    public static readonly string[] PaddingNames = [.. Enumerable.Range(0, 24).Select(i => $"padding-{i}")];

    /// <summary>Returns enough identities that every partition holds some of them.</summary>
    public static IEnumerable<string> Identities(string round) => Enumerable.Range(0, 6).Select(i => $"{round}-{i}");

    public static Invoice[] Invoices(string identity) =>
    [
        new(identity, 1, "open", 10.25m, [1, 2, 0], ["a", "b"], "first"),
        new(identity, 2, "paid", 3m, [255], ["c"]),
    ];
}
