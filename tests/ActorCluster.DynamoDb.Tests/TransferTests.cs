using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using ActorCluster.DynamoDb.Http;
using ActorCluster.DynamoDb.Tasks;
using ActorCluster.DynamoDb.Transfers;
using Amazon.DynamoDBv2.Model;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>Tests exports to and imports from in-memory buckets. .ci/checks/s3 uses a real server.</summary>
public sealed class TransferTests : IAsyncLifetime
{
    const string Arn = "arn:aws:dynamodb:us-east-1:123456789012:table/";

    readonly MemoryBuckets _buckets = new();
    DynamoDbService _service = null!;
    OperationTable _operations = null!;

    public async Task InitializeAsync()
    {
        _service = new DynamoDbService((await SharedApi.GetAsync()).Node.Tables, TimeProvider.System, NullLogger.Instance, _buckets);
        _operations = OperationTable.Of(_service);
    }

    public async Task DisposeAsync() => await _service.DisposeAsync();

    [Fact]
    public async Task A_table_is_exported_to_a_bucket_as_of_a_time_and_imported_as_another()
    {
        var (client, table, copy) = ((await SharedApi.GetAsync()).Client, await ShopTable.CreateAsync(), SharedApi.NewName());
        await RunAsync(
            "UpdateContinuousBackups",
            $$$"""{"TableName":"{{{table}}}","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}""");
        for (var i = 0; i < 120; i++) await client.PutItemAsync(table, ShopTable.Item($"c{i % 7}", $"{i:000}", i, i % 3 == 0 ? "offen…" : null));

        var begun = await RunAsync("ExportTableToPointInTime", $$"""{"TableArn":"{{Arn}}{{table}}","S3Bucket":"shop","S3Prefix":"monday/"}""");
        var moment = _service.NowMs;
        await UntilAsync(() => Task.FromResult(_service.NowMs > moment)); // The following writes are after that time.
        await client.PutItemAsync(table, ShopTable.Item("later", "1"));
        var export = await EndOfAsync("Export", begun);
        Assert.Equal(("COMPLETED", 120), (export.GetProperty("ExportStatus").GetString(), export.GetProperty("ItemCount").GetInt32()));
        var folder = $"monday/AWSDynamoDB/{export.GetProperty("ExportArn").GetString()!.Split('/')[^1]}/";
        Assert.Equal(folder + "manifest-summary.json", export.GetProperty("ExportManifest").GetString());
        var file = JsonElement.Parse(_buckets.Text("shop", folder + "manifest-files.json").TrimEnd()).GetProperty("dataFileS3Key").GetString()!;
        Assert.Equal(
            new[] { "_started", file[folder.Length..], "manifest-files.checksum", "manifest-files.json", "manifest-summary.checksum",
                "manifest-summary.json" },
            _buckets.Names("shop").Select(n => n[folder.Length..]));
        Assert.Equal(120, JsonElement.Parse(_buckets.Text("shop", folder + "manifest-summary.json")).GetProperty("itemCount").GetInt32());

        var import = await EndOfAsync("Import", await ImportAsync(
            copy, "shop", folder + "data/", "GZIP", "pk", "sk"));
        Assert.Equal(("COMPLETED", 120, 0), (
            import.GetProperty(
                "ImportStatus").GetString(), import.GetProperty("ImportedItemCount").GetInt32(), import.GetProperty("ErrorCount").GetInt32()));
        var (was, now) = ((await client.ScanAsync(new ScanRequest(table))).Items, (await client.ScanAsync(new ScanRequest(copy))).Items);
        Assert.Equal(was.Where(i => i["pk"].S != "later").Select(Shown).Order(), now.Select(Shown).Order());

        static string Shown(Dictionary<string, AttributeValue> item) =>
            string.Join(' ', item.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => $"{a.Key}={a.Value.S ?? a.Value.N}"));
    }

    [Fact]
    public async Task An_import_keeps_the_valid_items_of_its_files()
    {
        var table = SharedApi.NewName();
        _buckets.Put("mixed", "a/1", """{"Item":{"pk":{"S":"a"}}} {"Item":{"pk":{"S":"b"}}}""" + "\n\n" + """{"Item":{"pk":{"N":"1"}}}""");
        _buckets.Put("mixed", "a/2", """{"Item":{"pk":{"S":"c"}}}""" + "\nnonsense\n" + """{"Item":{"pk":{"S":"d"}}}""");
        _buckets.Put("mixed", "b", "of somebody else");
        var import = await EndOfAsync("Import", await ImportAsync(table, "mixed", "a/", "NONE", "pk"));
        Assert.Equal(("FAILED", "ItemValidationError", 6, 4, 2), (
            import.GetProperty(
                "ImportStatus").GetString(), import.GetProperty("FailureCode").GetString(), import.GetProperty("ProcessedItemCount").GetInt32(),
            import.GetProperty("ImportedItemCount").GetInt32(), import.GetProperty("ErrorCount").GetInt32()));
        Assert.EndsWith(
            "The first one: a/1, line 3: the key attribute 'pk' is missing, empty, or not of type S", import.GetProperty(
                "FailureMessage").GetString(), StringComparison.Ordinal);
        Assert.Equal(4, (await (await SharedApi.GetAsync()).Client.ScanAsync(new ScanRequest(table))).Count);
    }

    [Theory]
    [InlineData("""{"Item":{"pk":""")]
    [InlineData("[1, 2]")]
    [InlineData("\0")]
    public async Task A_malformed_line_costs_no_other_item(string line)
    {
        var bucket = SharedApi.NewName();
        const string item = """{"Item":{"pk":{"S":"a"}}}""";
        _buckets.Put(bucket, "a", string.Join('\n', item, line + new string(' ', 100_000), item, item));
        var import = await EndOfAsync("Import", await ImportAsync(SharedApi.NewName(), bucket, "", "NONE", "pk"));
        Assert.Equal((3, 1), (import.GetProperty("ImportedItemCount").GetInt32(), import.GetProperty("ErrorCount").GetInt32()));
        Assert.Contains("a, line 2: ", import.GetProperty("FailureMessage").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "COMPLETED")]
    [InlineData(8, "FAILED")]
    public async Task A_gzip_file_with_UTF16_is_imported_unless_it_is_truncated(int missingBytes, string status)
    {
        using var file = new MemoryStream();
        using (var writer = new StreamWriter(new GZipStream(file, CompressionLevel.Optimal), Encoding.Unicode))
            await writer.WriteLineAsync("""{"Item":{"pk":{"S":"a"}}}""");
        _buckets.Put("wide", "a.json.gz", file.ToArray()[..^missingBytes]);
        var import = await EndOfAsync("Import", await ImportAsync(SharedApi.NewName(), "wide", "", "GZIP", "pk"));
        Assert.Equal((status, 1), (import.GetProperty("ImportStatus").GetString(), import.GetProperty("ImportedItemCount").GetInt32()));
    }

    [Fact]
    public async Task Without_its_bucket_a_transfer_fails_and_leaves_no_table()
    {
        var (table, from) = (SharedApi.NewName(), await ShopTable.CreateAsync());
        var import = await EndOfAsync("Import", await ImportAsync(table, "nowhere", "", "NONE", "pk"));
        Assert.Equal(("FAILED", "S3NoSuchBucket"), (import.GetProperty("ImportStatus").GetString(), import.GetProperty("FailureCode").GetString()));
        Assert.Null(await _service.Admin.LookAsync(table, default));

        var export = $$"""{"TableArn":"{{Arn}}{{from}}","S3Bucket":"nowhere","ClientToken":"one"}""";
        Assert.EndsWith("PointInTimeRecoveryUnavailableException", (await Assert.ThrowsAsync<ApiException>(
            () => RunAsync("ExportTableToPointInTime", export))).Type, StringComparison.Ordinal);
        await RunAsync(
            "UpdateContinuousBackups",
            $$$"""{"TableName":"{{{from}}}","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}""");
        var first = await RunAsync("ExportTableToPointInTime", export);
        Assert.Equal("S3NoSuchBucket", (await EndOfAsync("Export", first)).GetProperty("FailureCode").GetString());

        Assert.Equal(ArnOf("Export", first), ArnOf("Export", await RunAsync("ExportTableToPointInTime", export)));
        Assert.EndsWith("ExportConflictException", (await Assert.ThrowsAsync<ApiException>(
            () => RunAsync(
                "ExportTableToPointInTime", export.Replace("nowhere", "elsewhere", StringComparison.Ordinal)))).Type, StringComparison.Ordinal);
        var listed = (await RunAsync("ListExports", $$"""{"TableArn":"{{Arn}}{{from}}"}""")).GetProperty("ExportSummaries");
        Assert.Equal(ArnOf("Export", first), Assert.Single(listed.EnumerateArray()).GetProperty("ExportArn").GetString());
    }

    Task<JsonElement> ImportAsync(string table, string bucket, string prefix, string packed, params string[] key)
    {
        var attributes = string.Join(',', key.Select(k => $$"""{"AttributeName":"{{k}}","AttributeType":"S"}"""));
        var schema = string.Join(',', key.Select((k, i) => $$"""{"AttributeName":"{{k}}","KeyType":"{{(i == 0 ? "HASH" : "RANGE")}}"}"""));
        return RunAsync("ImportTable", $$$"""
            {"S3BucketSource":{"S3Bucket":"{{{bucket}}}","S3KeyPrefix":"{{{prefix}}}"},"InputFormat":"DYNAMODB_JSON",
            "InputCompressionType":"{{{packed}}}",
            "TableCreationParameters":{"TableName":"{{{table}}}","BillingMode":"PAY_PER_REQUEST","AttributeDefinitions":[{{{attributes}}}],
            "KeySchema":[{{{schema}}}]}}
            """);
    }

    static string ArnOf(string kind, JsonElement answer) =>
        answer.GetProperty(kind == "Export" ? "ExportDescription" : "ImportTableDescription").GetProperty(kind + "Arn").GetString()!;

    async Task<JsonElement> EndOfAsync(string kind, JsonElement begun)
    {
        JsonElement task = default;
        await UntilAsync(async () =>
        {
            task = (await RunAsync("Describe" + kind, $$"""{"{{kind}}Arn":"{{ArnOf(kind, begun)}}"}""")).EnumerateObject().First().Value;
            return task.GetProperty(kind + "Status").GetString() != "IN_PROGRESS";
        });
        return task;
    }

    async Task<JsonElement> RunAsync(string name, string body)
    {
        var (operation, request) = (_operations.Find("DynamoDB_20120810." + name), JsonElement.Parse(body));
        operation.Input.Check(request);
        using var memory = new Protocol.MemoryReservation(Protocol.MemoryBudget.OfProcess().Responses);
        var answer = await operation.Run(request, new RequestContext("localhost", memory));
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer);
        json.WriteStartObject();
        answer(json);
        json.WriteEndObject();
        json.Flush();
        return JsonElement.Parse(buffer.WrittenSpan);
    }

    /// <summary>A write creates its bucket, except for the one bucket that never exists.</summary>
    sealed class MemoryBuckets : IBuckets
    {
        readonly ConcurrentDictionary<(string Bucket, string Key), byte[]> _files = new();

        public void Put(string bucket, string key, string text) => _files[(bucket, key)] = Encoding.UTF8.GetBytes(text);

        public void Put(string bucket, string key, byte[] content) => _files[(bucket, key)] = content;

        public string Text(string bucket, string key) => Encoding.UTF8.GetString(_files[(bucket, key)]);

        public IReadOnlyList<string> Names(string bucket) =>
            [.. _files.Keys.Where(f => f.Bucket == bucket).Select(f => f.Key).Order(StringComparer.Ordinal)];

        public Task<string> PutAsync(string bucket, string key, MemoryStream content, FileEncryption? encryption, CancellationToken ct)
        {
            CheckBucket(bucket);
            _files[(bucket, key)] = content.ToArray();
            return Task.FromResult("tag");
        }

        public Task<IReadOnlyList<string>> ListAsync(string bucket, string prefix, string after, CancellationToken ct)
        {
            CheckBucket(bucket);
            return Task.FromResult<IReadOnlyList<string>>(
                [.. Names(bucket).Where(n => n.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(n, after) > 0).Take(1)]);
        }

        public Task<Stream> OpenAsync(string bucket, string key, CancellationToken ct) =>
            Task.FromResult<Stream>(new MemoryStream(_files[(bucket, key)]));

        public void Dispose()
        {
        }

        static void CheckBucket(string bucket)
        {
            if (bucket is "nowhere" or "elsewhere") throw new TaskFailedException("S3NoSuchBucket", "The specified bucket does not exist");
        }
    }
}
