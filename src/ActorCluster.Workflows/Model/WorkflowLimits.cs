using System.Text;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

/// <summary>The limits that keep every turn of an instance within the 1 MiB of a log entry.</summary>
static class WorkflowLimits
{
    /// <summary>The size of an input, a result or a signal, as JSON.</summary>
    public const int ValueBytes = 256 * 1024;

    /// <summary>A commit or a page ends with the entry that exceeds this size. A child's input is in both its entry and a message.</summary>
    public const int BatchBytes = 128 * 1024;

    public const int BatchEntries = 256;
    public const int NameLength = 200;
    public const int Patches = 100;
    public const int Restarts = 1_000;
    public const int BufferedSignals = 10_000;
    public const int BufferedSignalBytes = 16 * 1024 * 1024;

    /// <summary>The size of a checkpoint. A page of an inspection has many of them.</summary>
    public const int CheckpointBytes = 64 * 1024;

    /// <summary>The size of a custom status, which every commit of the instance writes.</summary>
    public const int StatusBytes = 4 * 1024;

    /// <summary>The updates that wait for the code, and also those whose handlers run.</summary>
    public const int PendingUpdates = 100;
    public const int KeptUpdates = 1_000;
    public const int KeptUpdateBytes = 16 * 1024 * 1024;

    /// <summary>One turn must be able to release the permits of all steps that hold or await some.</summary>
    public const int StepsWithPermits = 100;
    public const int LimitsPerStep = 4;

    /// <summary>Applications catch exactly this class, so the exception is marked instead of derived.</summary>
    public static ArgumentException TooLarge(string message) => new(message) { Data = { [nameof(TooLarge)] = true } };

    public static bool IsTooLarge(Exception error) => error.Data.Contains(nameof(TooLarge));

    public static string CheckedName(string name, string what = "name") =>
        name.Length is > 0 and <= NameLength && !name.EnumerateRunes().Any(rune => Rune.IsControl(rune) || rune == Rune.ReplacementChar)
            ? name
            : throw new ArgumentException($"The {what} has {name.Length} characters; expected 1 to {NameLength} printable ones.", what);

    public static string CheckedValue(string json, string what, int limit = ValueBytes)
    {
        if (Encoding.UTF8.GetByteCount(json) <= limit) return json;
        var unescaped = JsonEscapes.Unescape(json);
        return Encoding.UTF8.GetByteCount(unescaped) is var bytes && bytes > limit
            ? throw TooLarge($"The {what} has {bytes} bytes; the limit is {limit}. Store the data elsewhere, and pass its key.")
            : unescaped;
    }
}
