using System.Globalization;
using ActorCluster.Access;
using ActorCluster.Calls;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.BuiltIn;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Keyspace.Leases;
using ActorCluster.Protocol;
using ActorCluster.Tables;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;
using ActorCluster.TableStore;
using ActorCluster.Testing.Pages;
using ActorCluster.Web;

namespace ActorCluster.Repository.Tests.Reference;

/// <summary>Generates the page of limits on sizes, counts and durations. The ranges of settings are on the settings page.</summary>
static class LimitsPage
{
    static readonly KeyspaceOptions Keys = new();
    static readonly Links.LinkOptions Link = new();
    static readonly GrainOptions Loaded = new();

    public static string Write() =>
        "A request that exceeds a limit is rejected and has no effect; the error states the limit. For memory limits, "
            + "see [operations](../guides/operations.md#memory). For the ranges of settings, see "
        + "[settings](settings.md). These features list their own limits: [collections](../guides/state.md#limits), "
        + "[timeouts](../guides/grain-failures.md#deadlines-and-cancellation), "
        + "[grain transactions](../guides/transactions.md#limits), [reentrancy](../guides/grain-failures.md#with-other-features), "
        + "[one-way calls](../guides/messages.md#one-way-calls), [streams](../guides/interfaces.md#streams), "
        + "[observers](../guides/push.md#dead-and-slow-observers), [application nodes](../internals/application-nodes.md#attachments) and "
        + "[SignalR](../guides/signalr.md#options-and-limits).\n\n"
        + Markdown.Table(["area", "quantity", "limit"],
        [
            ["keys", "key, in UTF-8", Bytes(Limits.MaxKeyBytes)],
            ["", "value", Bytes(Limits.MaxValueBytes)],
            ["", "time to live", $"{RequestValidation.MaxTtlMs / 86_400_000 / 365} years"],
            ["", "keys in a page of a list", Count(RequestValidation.MaxRows)],
            ["", "changes that a partition keeps for watches", $"{Count(Keys.MaxHistoryChanges)}, or {Bytes(Keys.MaxHistoryBytes)}"],
            ["leases", "time to live", $"{LeaseRules.MinTtlMs / 1000} s to {LeaseRules.MaxTtlMs / 86_400_000} days"],
            ["", "prefix, in UTF-8", $"{LeaseRules.MaxPrefixBytes} bytes"],
            ["", "leases of a cluster; keys with a lease in a partition", $"{Count(LeaseRules.MaxLeases)}; {Count(LeaseRules.MaxKeysInPartition)}"],
            ["requests", "deadline", Minutes(Deadlines.MaxDeadlineMs)],
            ["", "idempotency key", $"{RequestValidation.MaxHeaderLength} characters"],
            ["", "in flight on a node; in a partition", $"{Count(Keys.MaxInFlight)}; {Count(Keys.MaxInFlightPerPartition)}"],
            [
                "", "writes and grain calls in flight to one partition from a client; from a node. Further ones wait, but a quarter more can pass "
                    + "busy grains",
                $"{Count(new Client.ActorClusterClientOptions().MaxInFlightPerPartition)}; {Count(Calls.SessionWindow.Largest)}",
            ],
            ["", "sessions of clients in a partition", Count(SessionLimits.MaxSessions)],
            ["", "connections of clients and application nodes to a node's cluster port; members have their own", Count(Link.MaxCallers)],
            ["partitions", "stored state per partition in memory; on disk, only the volume limits it", Bytes(Keys.MaxPartitionBytes)],
            [
                "", "partitions at which automatic splits end; their data with the default `SplitMegabytes`",
                $"{Count(Keys.Splits.MostPartitions)}; {Bytes(Keys.Splits.MostPartitions * Keys.Splits.Bytes)}",
            ],
            ["grains", "identity, in UTF-8", Bytes(Limits.MaxKeyBytes)],
            ["", "state, message, reply: each", Bytes(Limits.MaxValueBytes)],
            ["", "messages queued for one grain", Count(Loaded.MaxWaiting)],
            ["", "length of a call chain", Count(Turn.MaxChain)],
            ["", "messages that a turn sends; their total size", $"{Count(ReplicatedGrain.MaxMessagesPerTurn)}; {Bytes(Limits.MaxValueBytes)}"],
            [
                "", "reminders per grain; size of a reminder message; minimum period", $"{Count(ReplicatedGrain.MaxReminders)}; "
                    + $"{Bytes(ReplicatedGrain.MaxReminderBytes)}; {ReplicatedGrain.MinReminderPeriod.TotalSeconds:0} s",
            ],
            ["", "headers of a call", Bytes(OutgoingFilters.MaxHeaderBytes)],
            ["topics", "subscribers; size of an event", $"{Count(TopicGrain.SubscriberLimit)}; {Bytes(GrainTopics.MaxEventBytes)}"],
            ["", $"events that are retained for {GrainLimits.RetainedEventDays} days",
                $"{Count(TopicGrain.MaxEvents)}, or {Bytes(TopicGrain.MaxEventBytes)}"],
            ["", "key of an event", $"{KeyedTopic.MaxKeyBytes} bytes"],
            ["tables", "item size; nesting depth of lists and maps", $"{Bytes(ItemRules.MaxItemBytes)}; {ItemRules.MaxDepth + 1}"],
            ["", "partition key; sort key", $"{Bytes(TableKeys.MaxPartitionBytes)}; {Bytes(TableKeys.MaxSortBytes)}"],
            ["", "number", $"{TableNumber.MaxDigits} digits"],
            ["", "items of a transaction", Count(RequestChecks.MaxItems)],
            ["", "item with its numbers written out", Bytes(ItemRules.MaxStoredBytes)],
            ["", "request to one partition, with each value as often as expressions use it", Bytes(Limits.MaxTableRequestBytes)],
            ["", "items that one partition returns for a batch or transaction of writes", Bytes(ItemWriter.MaxReturnedBytes)],
            ["", "items read for one page of a query or scan", Bytes(RangeReader.MaxBytes)],
            ["", "change stream records, in each partition", $"{ChangeLog.KeptMs / 3_600_000} hours, or {Bytes(ChangeLog.MaxBytes)}"],
            ["", "item history for point-in-time recovery, in each partition", Bytes(ItemHistoryRows.MaxBytes)],
            ["access", "tokens; entries of the audit log", $"{Count(AccessDecisions.MaxTokens)}; {Count(AccessDecisions.MaxAudit)}"],
        ]);

    static string Count(long count) => count.ToString("N0", CultureInfo.InvariantCulture);

    static string Bytes(long bytes) => bytes switch
    {
        >= 1 << 30 => $"{bytes >> 30} GiB",
        >= 1 << 20 => $"{bytes >> 20} MiB",
        _ => $"{bytes >> 10} KiB",
    };

    static string Minutes(int milliseconds) => $"{milliseconds / 60_000} minutes";
}
