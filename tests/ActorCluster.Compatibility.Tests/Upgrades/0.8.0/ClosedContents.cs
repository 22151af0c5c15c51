using ActorCluster.Protocol.Access;

namespace ActorCluster.Tests.Upgrades.Release036cdf86;

/// <summary>Describes the closed cluster that 0.8.0 stored. It has the grains, the tables and the rounds of the data of 0.7.0.</summary>
/// <param name="BeforeLateErasure">A time at which the archive has every item, and the person of the late round.</param>
/// <param name="Due">A time by which every retry and reminder is due, no idempotency key has expired, and no cleanup is due.</param>
/// <param name="Members">The names of the nodes.</param>
/// <param name="Tokens">The token of a writer and that of a reader.</param>
public sealed record ClosedContents(DateTimeOffset BeforeLateErasure, DateTimeOffset Due, string[] Members, Dictionary<AccessRole, string> Tokens)
{
    /// <summary>The cluster's folder in the archive, and two files in it.</summary>
    public const string Cluster = "closed", SecretFile = "secret", KeyFile = "backup.key";

    /// <summary>A table that was created in the ordered form.</summary>
    public const string Ordered = "instants";

    /// <summary>Two tables that were created in the text form. Snapshots hold the migration of the first, and the log that of the second.</summary>
    public const string MigratedEarly = "utc-times", MigratedLate = "durations";

    /// <summary>Returns the person that a round has erased. The nodes have cleaned their files only after the early round.</summary>
    public static StoredPerson PersonOf(string round) => new($"{round}-person", round == "early" ? "QZXJKWVYQJZKXWQV" : "HGFMPBHUGMFPUBHM");
}

/// <param name="Identity">The identity of the person's ledger and biller.</param>
/// <param name="Address">A text that shares no sequence with anything else, so that a compressed file has it in one piece.</param>
public sealed record StoredPerson(string Identity, string Address)
{
    /// <summary>Gets the key of the call that has stored the address.</summary>
    public string IdempotencyKey => $"register-{Identity}";
}
