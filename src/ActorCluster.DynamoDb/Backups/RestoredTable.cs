using System.Text.Json;
using ActorCluster.DynamoDb.Control;
using ActorCluster.DynamoDb.Shapes;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.DynamoDb.Backups;

/// <summary>The shapes of restore requests.</summary>
static class RestoreShapes
{
    static readonly Member[] Overrides =
    [
        new("BillingModeOverride", TextShape.OneOf("PROVISIONED", "PAY_PER_REQUEST")),
        new("GlobalSecondaryIndexOverride", new ListShape(TableShapes.GlobalIndex)),
        new("LocalSecondaryIndexOverride", new ListShape(TableShapes.LocalIndex)),
        new("ProvisionedThroughputOverride", TableShapes.Throughput),
        new("OnDemandThroughputOverride", TableShapes.OnDemand),
        new("SSESpecificationOverride", TableShapes.Encryption),
    ];

    static readonly Member Target = new("TargetTableName", new TextShape { Least = 3, Most = 255, IsName = true }, IsRequired: true);

    public static StructureShape FromBackup { get; } = new(
        "RestoreTableFromBackupInput", [Target, new Member("BackupArn", new TextShape { Least = 37, Most = 1024 }, IsRequired: true), .. Overrides]);

    public static StructureShape ToMoment { get; } = new(
        "RestoreTableToPointInTimeInput",
        [
            Target,
            new Member("SourceTableArn", new TextShape { Least = 1, Most = 1024 }),
            new Member("SourceTableName", new TextShape { Least = 3, Most = 255, IsName = true }),
            new Member("UseLatestRestorableTime", BooleanShape.Instance),
            new Member("RestoreDateTime", new IntegerShape { Type = "Timestamp" }),
            .. Overrides,
        ]);
}

/// <summary>
/// Builds the catalog entry of a restored table. It inherits the source's keys, indexes and capacity unless the request overrides them; streams,
/// expiry, tags, policies and deletion protection must be set again ("Restoring a table from a backup").
/// </summary>
static class RestoredTable
{
    public static CatalogEntry Of(JsonElement request, CatalogEntry like, ulong nowMs)
    {
        var had = like.Settings ?? new TableSettings();
        var entry = new CatalogEntry
        {
            Name = request.Text("TargetTableName"),
            Status = TableStatus.Creating,
            Definition = new TableDefinition { Key = like.Definition.Key.Clone(), Form = like.Definition.Form },
            Settings = new TableSettings
            {
                IsInfrequent = had.IsInfrequent,
                NamesClass = had.IsInfrequent,
                EncryptionKey = had.EncryptionKey,
                LastIndex = had.LastIndex
            },
        };
        foreach (var index in like.Definition.Indexes.Where(i => IsWanted(request, i)))
        {
            entry.Definition.Indexes.Add(index.Clone());
            entry.Settings.Indexes.Add(
                new IndexSettings { Index = index.Id, Provisioned = had.Indexes.FirstOrDefault(i => i.Index == index.Id)?.Provisioned });
        }

        SetCapacity(entry.Settings, request, had, nowMs);
        if (request.Find("SSESpecificationOverride") is { } encryption)
            entry.Settings.EncryptionKey = encryption.Flag("Enabled") ? Arns.OfEncryptionKey(encryption.Text("KMSMasterKeyId")) : "";
        return entry;
    }

    static void SetCapacity(TableSettings settings, JsonElement request, TableSettings had, ulong nowMs)
    {
        var given = Capacities.Read(request.Find("ProvisionedThroughputOverride"));
        var isProvisioned = request.Text("BillingModeOverride") is { } mode ? mode == "PROVISIONED" : given is not null
            || had.Provisioned is not null;
        if (isProvisioned)
        {
            settings.Provisioned = given ?? (had.Provisioned is { } before ? new Capacity { Reads = before.Reads, Writes = before.Writes } : null)
                ?? throw KeySchemas.Invalid("ProvisionedThroughputOverride must be specified when BillingModeOverride is PROVISIONED");
            return;
        }

        if (given is not null)
            throw KeySchemas.Invalid("ProvisionedThroughputOverride cannot be specified when BillingModeOverride is PAY_PER_REQUEST");
        (settings.OnDemandSinceMs, settings.MostOnDemand) = (nowMs, Capacities.ReadOnDemand(request, "OnDemandThroughputOverride")
            ?? had.MostOnDemand);
        foreach (var index in settings.Indexes) index.Provisioned = null;
    }

    /// <summary>Returns whether to restore an index. A request may select among the existing indexes but cannot add any.</summary>
    static bool IsWanted(JsonElement request, TableIndex index) =>
        request.Find(index.IsLocal ? "LocalSecondaryIndexOverride" : "GlobalSecondaryIndexOverride") is not { } wanted
        || wanted.EnumerateArray().Any(i => i.Text("IndexName") == index.Name);
}
