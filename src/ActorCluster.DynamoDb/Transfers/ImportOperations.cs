using System.Text.Json;
using ActorCluster.DynamoDb.Control;
using ActorCluster.DynamoDb.Http;
using ActorCluster.DynamoDb.Shapes;
using ActorCluster.DynamoDb.Tasks;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.DynamoDb.Transfers;

/// <summary>Imports files from a bucket into new tables.</summary>
sealed class ImportOperations(DynamoDbService service) : ITableWork
{
    const string Path = "/import/";

    static readonly StructureShape Input = new(
        "ImportTableInput",
        new Member("ClientToken", TaskPages.Token),
        new Member("S3BucketSource", new StructureShape(
            "S3BucketSource",
            TaskPages.BucketOwner,
            TaskPages.Bucket,
            new Member("S3KeyPrefix", new TextShape { Most = 1024 })), IsRequired: true),
        new Member("InputFormat", TextShape.OneOf("DYNAMODB_JSON", "ION", "CSV"), IsRequired: true),
        new Member("InputCompressionType", TextShape.OneOf("GZIP", "ZSTD", "NONE")),
        new Member("TableCreationParameters", TableShapes.Import, IsRequired: true));

    public IEnumerable<Operation> Operations =>
    [
        new("ImportTable", Input, ImportAsync),
        new("DescribeImport", new StructureShape("DescribeImportInput", new Member("ImportArn", TaskPages.Arn, IsRequired: true)), DescribeAsync),
        new("ListImports", new StructureShape(
            "ListImportsInput",
            new Member("TableArn", new TextShape { Least = 1, Most = 1024 }),
            new Member("PageSize", new IntegerShape { Least = 1, Most = 25 }),
            new Member("NextToken", new TextShape { Least = 112, Most = 1024 })), ListAsync),
    ];

    /// <summary>
    /// Imports the files in sequence. A resumed task restarts at the first unfinished file, which is safe because items replace their earlier copies.
    /// </summary>
    public async Task DoAsync(TaskLease lease)
    {
        var (task, request) = (lease.Task, JsonElement.Parse(lease.Task.Request));
        var source = request.GetProperty("S3BucketSource");
        var (bucket, prefix) = (source.Text("S3Bucket")!, source.Text("S3KeyPrefix") ?? "");
        var reader = new ImportReader(service, task, bucket, isPacked: request.Text("InputCompressionType") == "GZIP");
        while (await lease.WhileAsync(service.Buckets.ListAsync(bucket, prefix, task.File, lease.Token)) is { Count: > 0 } files)
        {
            foreach (var file in files)
            {
                var read = await lease.WhileAsync(reader.ReadAsync(file, lease.Token));
                (task.File, task.ReadItems, task.Items) = (file, task.ReadItems + read.Items + read.Wrong, task.Items + read.Items);
                task.Bytes += read.Bytes;
                if (task.Failure.Length == 0) task.Failure = read.FirstWrong;
                await lease.ProgressAsync();
            }
        }

        await lease.SaveAsync();
        await service.Admin.ChangeAsync(task.Name, entry =>
        {
            if (entry.Definition.Id == task.Copy.Id) entry.Status = TableStatus.Active;
        }, lease.Token);
        service.Directory.Forget(task.Name);
        if (task.ReadItems == task.Items) return;
        throw new TaskFailedException(
            "ItemValidationError", $"Some of the items failed validation checks and were not imported into the table. The first one: {task.Failure}");
    }

    /// <summary>Deletes an unfinished table. A table whose files were all read is kept, even if some items were invalid.</summary>
    public Task ClearAsync(TableTask task, CancellationToken ct) => service.DeleteUnfinishedAsync(task, ct);

    async ValueTask<Answer> ImportAsync(JsonElement request)
    {
        foreach (var (member, wrong) in (ReadOnlySpan<(string, string[])>)[("InputFormat", ["ION", "CSV"]), ("InputCompressionType", ["ZSTD"])])
            if (wrong.Contains(request.Text(member))) throw ApiException.Validation($"{member} {request.Text(member)} is not supported");
        var wanted = NewTable.Of(request.GetProperty("TableCreationParameters"), service.NowMs);
        if (await service.Tasks.FindSameAsync(TaskKind.Import, request, "ImportConflictException") is { } same)
            return json => ImportDescription.Write(json, same);
        var id = service.Tasks.NewId();
        (wanted.Status, wanted.Settings.Origin) = (TableStatus.Creating, new TableOrigin { Task = id });
        if (await service.Admin.CreateInLatestFormAsync(wanted, default) is not { } table)
            throw ApiException.Modelled("ResourceInUseException", $"Table already exists: {wanted.Name}");
        var task = new TableTask
        {
            Id = id,
            Kind = TaskKind.Import,
            Name = table.Name,
            Copy = table.Definition,
            Request = request.GetRawText(),
            Token = request.Text("ClientToken") ?? "",
        };
        await service.BeginAsync(task);
        return json => ImportDescription.Write(json, task);
    }

    async ValueTask<Answer> DescribeAsync(JsonElement request)
    {
        var arn = request.Text("ImportArn")!;
        return await service.Tasks.FindAsync(TaskKind.Import, TaskPages.IdOf(arn, Path, "DescribeImport")) is { } task
            && ImportDescription.ArnOf(task) == arn
            ? json => ImportDescription.Write(json, task)
            : throw ApiException.Modelled("ImportNotFoundException", $"Import not found: {arn}");
    }

    async ValueTask<Answer> ListAsync(JsonElement request)
    {
        var table = request.Find("TableArn") is null ? null : request.TableOf("ListImports", "TableArn");
        var imports = await service.Tasks.ListAsync(TaskKind.Import);
        return TaskPages.Of(
            imports.Where(i => table is null || i.Name == table), request, request.Whole("PageSize"), "ImportSummaryList",
            ImportDescription.WriteSummary);
    }
}
