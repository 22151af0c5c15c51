using ActorCluster.Grains;

namespace ActorCluster.Tests.Upgrades.ReleaseA9154996;

/// <summary>Describes the data that 0.4.0 stored.</summary>
/// <param name="AfterEarlyRound">A time at which the archive has all early items and no late one.</param>
/// <param name="Due">A time by which every delay, retry and reminder is due.</param>
/// <param name="Members">The names of the nodes. The last one has the role of the placed grains.</param>
/// <param name="Histories">The exported history of each instance that has started, by ID.</param>
/// <param name="Epochs">The epoch of each in-memory grain, by identity.</param>
public sealed record StoredContents(
    DateTimeOffset AfterEarlyRound, DateTimeOffset Due, string[] Members, Dictionary<string, string> Histories, Dictionary<string, Epoch> Epochs)
{
    /// <summary>The key whose first event fails in the release, which parks it.</summary>
    public const string ParkedKey = "parked";

    /// <summary>Snapshots hold the early items. Only the log holds the late items.</summary>
    public static readonly string[] Rounds = ["early", "late"];

    public static readonly string[] Keys = ["ann", "bob", "鍵", ParkedKey];

    public static string IdOf(string round, Stage stage) => $"{round}-{stage}";
}

/// <summary>Where the release left an instance of <see cref="StoredOrder"/>.</summary>
public enum Stage
{
    /// <summary>It has not started, and has a buffered signal.</summary>
    Signaled,

    /// <summary>It waits for a signal, with a journal that is short enough to be a field of its state.</summary>
    ShortJournal,

    Waiting,

    /// <summary>It waits for a time, and has a buffered signal.</summary>
    Delayed,

    /// <summary>It waits for the next attempt of a step.</summary>
    Retrying,

    /// <summary>It waits for a child, which waits for a signal.</summary>
    Parent,

    /// <summary>It waits for a signal in its second run.</summary>
    Continued,

    Paused,
    Completed,
    Failed,
    Canceled,
    Terminated,
}
