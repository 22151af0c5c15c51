using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.DynamoDb.Control;
using ActorCluster.DynamoDb.Http;
using ActorCluster.DynamoDb.Shapes;
using ActorCluster.DynamoDb.Tasks;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.DynamoDb.Backups;

/// <summary>Creates, describes and deletes backups of single tables. A backup is stored in the cluster and outlives its table.</summary>
sealed partial class BackupOperations(DynamoDbService service) : ITableWork
{
    const int MostListed = 100;

    static readonly TextShape Arn = new() { Least = 37, Most = 1024 };
    static readonly StructureShape OneBackup = new("BackupInput", new Member("BackupArn", Arn, IsRequired: true));

    static readonly StructureShape ListInput = new(
        "ListBackupsInput",
        TableShapes.TableName with { IsRequired = false },
        new Member("Limit", new IntegerShape { Least = 1, Most = MostListed }),
        new Member("TimeRangeLowerBound", new IntegerShape { Type = "Timestamp" }),
        new Member("TimeRangeUpperBound", new IntegerShape { Type = "Timestamp" }),
        new Member("ExclusiveStartBackupArn", Arn),
        new Member("BackupType", TextShape.OneOf("USER", "SYSTEM", "AWS_BACKUP", "ALL")));

    readonly TableCopying _copying = new(service);
    readonly TemporaryHistory _history = new(service);

    public IEnumerable<Operation> Operations =>
    [
        new("CreateBackup", new StructureShape(
            "CreateBackupInput",
            TableShapes.TableName,
            new Member("BackupName", new TextShape { Least = 3, Most = 255, IsName = true }, IsRequired: true)), CreateAsync),
        new("DescribeBackup", OneBackup, DescribeAsync),
        new("ListBackups", ListInput, ListAsync),
        new("DeleteBackup", OneBackup, DeleteAsync),
    ];

    public static ApiException NoTable(string table) => ApiException.Modelled("TableNotFoundException", $"Table not found: {table}");

    /// <summary>Returns a backup that is complete or in progress.</summary>
    /// <exception cref="ApiException">The backup does not exist.</exception>
    public static async Task<TableTask> FindAsync(DynamoDbService service, string arn, string operation)
    {
        arn = arn.Trim();
        if (!ArnForm.IsMatch(arn)) throw ApiException.Validation("Invalid Request: BackupArn is not valid");
        var id = arn[(arn.LastIndexOf('/') + 1)..];
        if (!IdForm.IsMatch(id)) throw ApiException.Validation("Invalid Backup ARN");
        Arns.Parse(arn, operation); // checks that the ARN belongs to this account
        return await service.Tasks.FindAsync(TaskKind.Backup, id) is { Standing: TaskStanding.Running or TaskStanding.Done } task
            && BackupDescription.ArnOf(task) == arn
            ? task
            : throw ApiException.Modelled("BackupNotFoundException", $"Backup not found: {arn}");
    }

    public async Task DoAsync(TaskLease lease)
    {
        var task = lease.Task;
        if (task is { AtMs: 0, Step: TaskStep.Copy, After: null })
        {
            task.Source = await _history.HoldAsync(task, lease.Token);
            await _copying.ChooseTimeAsync(lease);
        }

        await _copying.CopyAsync(lease, task.Copy);
        await _history.ReleaseAsync(task, lease.Token);
        foreach (var index in await service.Tables.LookAsync(task.Copy, lease.Token)) (task.Items, task.Bytes) = (index.Items, index.Bytes);
    }

    public async Task ClearAsync(TableTask task, CancellationToken ct)
    {
        await _history.ReleaseAsync(task, ct);
        await service.Tables.DropAsync(task.Copy, ct);
    }

    async ValueTask<Answer> CreateAsync(JsonElement request)
    {
        var name = request.TableOf("CreateBackup");
        if (await service.Admin.LookAsync(name, default) is not { Entry: { Status: not TableStatus.Creating } table } looked) throw NoTable(name);
        var task = new TableTask
        {
            Id = service.Tasks.NewId(),
            Kind = TaskKind.Backup,
            Name = request.Text("BackupName"),
            Source = table,
            Copy = TableCopying.Unnamed(table.Definition),
            // Without point-in-time recovery, the worker chooses the time once the table has a temporary history.
            AtMs = TemporaryHistory.HasRecovery(table) ? Math.Max(table.Definition.History.SinceMs, await _copying.LatestAsync()) : 0,
            Items = looked.Indexes.FirstOrDefault(i => i.Index == 0)?.Items ?? 0,
            Bytes = looked.Indexes.FirstOrDefault(i => i.Index == 0)?.Bytes ?? 0,
        };
        await service.Tasks.BeginAsync(task);
        return json => BackupDescription.WriteDetails(json, task);
    }

    async ValueTask<Answer> DescribeAsync(JsonElement request)
    {
        var task = await FindAsync(service, request.Text("BackupArn")!, "DescribeBackup");
        return json => BackupDescription.Write(json, task);
    }

    async ValueTask<Answer> DeleteAsync(JsonElement request)
    {
        var arn = request.Text("BackupArn")!;
        var task = await FindAsync(service, arn, "DeleteBackup");
        if (task.Standing == TaskStanding.Running) throw InUse(arn);
        var restores = await service.Tasks.ListAsync(TaskKind.Restore);
        if (restores.Any(r => r.Backup == arn && r.Standing == TaskStanding.Running && r.Step != TaskStep.Finish)) throw InUse(arn);
        if (!await service.Tasks.RemoveAsync(task)) throw InUse(arn);
        return json => BackupDescription.Write(json, task);

        static ApiException InUse(string arn) => ApiException.Modelled("BackupInUseException", $"Backup is in use: {arn}");
    }

    async ValueTask<Answer> ListAsync(JsonElement request)
    {
        var table = request.Find("TableName") is null ? null : request.TableOf("ListBackups");
        var (from, to, after) = (request.Moment("TimeRangeLowerBound") ?? 0, request.Moment("TimeRangeUpperBound")
            ?? ulong.MaxValue, request.Text("ExclusiveStartBackupArn"));
        if (from > to) throw ApiException.Validation("Time range lower bound must be less than or equal to upper bound");
        var limit = (int)(request.Whole("Limit") ?? MostListed);
        var last = after is null ? "" : after[(after.LastIndexOf('/') + 1)..];
        TableTask[] found = request.Text("BackupType") is "SYSTEM" or "AWS_BACKUP"
            ? [] // only clients create backups here
            : [.. (await service.Tasks.ListAsync(TaskKind.Backup)).Where(
                t => t.Standing != TaskStanding.Failed && (table is null || t.Source.Name == table)
                && t.BeganMs >= from && t.BeganMs < to && string.CompareOrdinal(t.Id, last) > 0)];
        return json =>
        {
            json.WriteStartArray("BackupSummaries");
            foreach (var task in found.Take(limit)) BackupDescription.WriteSummary(json, task);
            json.WriteEndArray();
            if (found.Length > limit) json.WriteString("LastEvaluatedBackupArn", BackupDescription.ArnOf(found[limit - 1]));
        };
    }

    [GeneratedRegex("^arn:aws:dynamodb:[a-z0-9-]+:[0-9]+:table/[a-zA-Z0-9_.-]+/backup/[^/]+$")]
    private static partial Regex ArnForm { get; }

    [GeneratedRegex("^[0-9]{14}-[0-9a-f]{8}$")]
    private static partial Regex IdForm { get; }
}
