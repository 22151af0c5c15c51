using System.Diagnostics.CodeAnalysis;
using ActorCluster.Calls;
using ActorCluster.Calls.Transfer;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Transfer;

/// <summary>Holds imported reminders and collections to the limits of a turn. A violation is an <see cref="InvalidDataException"/>.</summary>
static class ImportRules
{
    static readonly ulong MinPeriodMs = (ulong)ReplicatedGrain.MinReminderPeriod.TotalMilliseconds;

    /// <summary>Returns the reminders to store, in order.</summary>
    public static IEnumerable<ReminderState> Reminders(IReadOnlyCollection<ReminderState> reminders)
    {
        CheckNames(reminders.Select(reminder => reminder.Name), "reminder", GrainLimits.RemindersPerGrain, GrainLimits.ReminderNameLength);
        foreach (var reminder in reminders.OrderBy(reminder => reminder.Name, StringComparer.Ordinal))
        {
            if (ProblemOf(reminder) is { } problem) Fail($"reminder '{reminder.Name}': {problem}");
            yield return new ReminderState(reminder) { Attempts = null, TraceParent = "" };
        }
    }

    /// <summary>Returns the collections with their stored keys.</summary>
    public static IEnumerable<TransferCollection> Collections(IReadOnlyCollection<TransferCollection> collections)
    {
        CheckNames(collections.Select(given => given.Name), "collection", GrainLimits.CollectionsPerGrain, GrainLimits.CollectionNameLength);
        return collections.Where(collection => collection.Items.Count > 0).Select(Encode);
    }

    static string? ProblemOf(ReminderState reminder) => reminder switch
    {
        { Message.Length: > GrainLimits.ReminderBytes } => $"its arguments exceed {GrainLimits.ReminderBytes} bytes",
        { MessageType.Length: 0 or > Protocol.Limits.MaxKeyBytes } => $"'method' must have 1 to {Protocol.Limits.MaxKeyBytes} characters",
        _ when reminder.DueMs == 0 || reminder.DueMs > DueTimes.LastMs => "'due' must be between the years 1970 and 9999",
        { Schedule: null } => null,
        { Schedule: { PeriodMs: 0, Cron.Length: > 0 } calendar } => Schedules.Check(calendar.Cron, calendar.TimeZone),
        { Schedule: { Cron: "", TimeZone: "", PeriodMs: <= long.MaxValue and var period } } when period >= MinPeriodMs => null,
        _ => $"a schedule has either 'periodMs' of at least {MinPeriodMs}, or 'cron' with an optional 'timeZone'",
    };

    static TransferCollection Encode(TransferCollection given)
    {
        var name = given.Name;
        if (name.StartsWith(CollectionShapes.StagedPrefix, StringComparison.Ordinal)) Fail($"the collection name '{name}' is reserved");
        var stored = new TransferCollection { Name = name, KeyType = given.KeyType, IsProtobuf = given.IsProtobuf };
        var (isList, keys) = (given.KeyType.Length == 0, new HashSet<ByteString>());
        foreach (var item in given.Items)
        {
            if (item.Value.Length > GrainLimits.CollectionValueBytes)
                Fail($"a value of collection '{name}' has {item.Value.Length} bytes; at most {GrainLimits.CollectionValueBytes} are allowed");
            if (isList != (item.KeyCase == TransferItem.KeyOneofCase.None))
                Fail($"collection '{name}' needs 'keyType' and a key for each item if it is a dictionary, and neither if it is a list or a queue");
            var key = isList ? null : CollectionShapes.KeyOf(given, item);
            if (key?.Length > GrainLimits.CollectionKeyBytes) Fail($"a key of collection '{name}' exceeds {GrainLimits.CollectionKeyBytes} bytes");
            if (key is not null && !keys.Add(key)) Fail($"collection '{name}' has the key '{item.KeyText}' twice");
            stored.Items.Add(key is null ? item : new TransferItem { KeyBytes = key, Value = item.Value });
        }

        return stored;
    }

    static void CheckNames(IEnumerable<string> names, string what, int maxCount, int maxLength)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var name in names)
        {
            if (name.Length == 0 || name.Length > maxLength) Fail($"the name of a {what} has {name.Length} characters; expected 1 to {maxLength}");
            if (!seen.Add(name)) Fail($"{what} '{name}' occurs twice");
            if (seen.Count > maxCount) Fail($"a grain can have at most {maxCount} {what}s");
        }
    }

    [DoesNotReturn]
    static void Fail(string message) => throw new InvalidDataException(message);
}
