using ActorCluster.Calls;
using ActorCluster.Grains.Features.DeadLetters;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Repair;

/// <summary>Describes what one view of a partition's rows holds for a grain.</summary>
static class StoredDetails
{
    const int MaxArgumentBytes = 8 * 1024;

    /// <summary>The outbox is not ordered by sender, so the search for a grain's messages ends after this much of it.</summary>
    const int MaxScannedBytes = 32 * 1024 * 1024;

    public static GrainDetails Of(IRowView rows, RepairRequest request, StoredGrain grain, GrainKinds kinds)
    {
        var details = new GrainDetails
        {
            Kind = request.Kind,
            Identity = request.Identity,
            Version = grain.Version,
            StateVersion = grain.StateVersion,
            State = grain.State,
            IdleSinceMs = grain.IdleSinceMs,
            Changes = { grain.Changes.ToList() },
            Collections = { CollectionPages.List(rows, GrainStatePart.KeyOf(request.Kind, request.Identity)) },
            Reminders = { grain.Reminders.All.Select(reminder => Of(reminder, kinds)) },
            Restricted = request.Inspect.Restricted,
        };
        if (!details.Restricted) details.Truncated = !TryAddSends(details, rows, kinds) | !TryAddLetters(details, rows);
        return details;
    }

    static ReminderDetails Of(ReminderState reminder, GrainKinds kinds) => new()
    {
        Name = reminder.Name,
        DueMs = reminder.DueMs,
        Method = reminder.MessageType,
        PeriodMs = reminder.Schedule?.PeriodMs ?? 0,
        Cron = reminder.Schedule?.Cron ?? "",
        TimeZone = reminder.Schedule?.TimeZone ?? "",
        Attempts = reminder.Attempts?.Count ?? 0,
        ArgumentsJson = JsonOf(reminder.MessageType, reminder.Message, kinds),
    };

    /// <returns>Whether all were added.</returns>
    static bool TryAddSends(GrainDetails details, IRowView rows, GrainKinds kinds)
    {
        var scanned = 0;
        foreach (var pending in new OutboxView(rows).Messages)
        {
            if ((scanned += pending.CalculateSize()) > MaxScannedBytes) return false;
            if (pending.Sender.Identity != details.Identity || pending.Sender.Kind != details.Kind) continue;
            if (details.PendingSends.Count == RepairRules.ListedDeliveries) return false;
            var message = pending.Message;
            details.PendingSends.Add(new SendDetails
            {
                Kind = message.Kind,
                Identity = message.Identity,
                Method = message.MessageType,
                Attempts = message.Attempts?.Count ?? 0,
                ArgumentsJson = JsonOf(message.MessageType, message.Message, kinds),
            });
        }

        return true;
    }

    /// <returns>Whether all were added.</returns>
    static bool TryAddLetters(GrainDetails details, IRowView rows)
    {
        var hash = StableHash.Of(details.Identity);
        var sent = DeadLetterQueue.Read(rows, new HashRange(hash, hash))
            .Where(letter => letter.SenderKind == details.Kind && letter.SenderIdentity == details.Identity);
        var page = DeadLetterViews.PageOf(sent, RepairRules.ListedDeliveries);
        details.DeadLetters.Add(page.Letters);
        return page.Next.Length == 0;
    }

    static string JsonOf(string type, ByteString message, GrainKinds kinds) =>
        message.Length > MaxArgumentBytes ? "" : DeadLetterViews.JsonOf(type, message, kinds);
}
