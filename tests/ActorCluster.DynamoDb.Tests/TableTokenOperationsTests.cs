using System.Text.Json;
using ActorCluster.Links.Access;
using ActorCluster.Protocol.Access;
using Google.Protobuf;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>A token that is limited to a table can use every operation on that table, and none on another.</summary>
public sealed class TableTokenOperationsTests : IAsyncLifetime
{
    const string Denied = "AccessDeniedException";
    const string Arn = "arn:aws:dynamodb:us-east-1:123456789012:table/";
    const string Id = "01700000000000-0123abcd";
    const string Definition =
        "'AttributeDefinitions':[{'AttributeName':'pk','AttributeType':'S'}],'KeySchema':[{'AttributeName':'pk','KeyType':'HASH'}],"
        + "'BillingMode':'PAY_PER_REQUEST'";

    /// <summary>Valid requests, with ' for ". $T is the table under test, and $OWN is always a table of the token.</summary>
    static readonly (string Operations, string Members)[] Requests =
    [
        ("GetItem UpdateItem DeleteItem", "'TableName':'$T','Key':{'pk':{'S':'a'}}"),
        ("PutItem", $"'TableName':'{Arn}$T','Item':{{'pk':{{'S':'a'}}}}"),
        ("Query", "'TableName':'$T','KeyConditions':{'pk':{'ComparisonOperator':'EQ','AttributeValueList':[{'S':'a'}]}}"),
        ("Scan DescribeTable UpdateTable DeleteTable DescribeTimeToLive DescribeContinuousBackups ListBackups ListStreams "
            + "DescribeContributorInsights ListContributorInsights DescribeTableReplicaAutoScaling UpdateTableReplicaAutoScaling "
            + "DescribeKinesisStreamingDestination", "'TableName':'$T'"),
        ("BatchGetItem", "'RequestItems':{'$OWN':{'Keys':[{'pk':{'S':'a'}}]},'$T':{'Keys':[{'pk':{'S':'a'}}]}}"),
        ("BatchWriteItem", "'RequestItems':{'$OWN':[{'DeleteRequest':{'Key':{}}}],'$T':[{'DeleteRequest':{'Key':{}}}]}"),
        ("TransactGetItems", "'TransactItems':[{'Get':{'TableName':'$OWN','Key':{}}},{'Get':{'TableName':'$T','Key':{}},'Other':{'TableName':1}}]"),
        ("TransactWriteItems", "'TransactItems':[{'Put':{'TableName':'$OWN','Item':{}}},{'Delete':{'TableName':'$T','Key':{}}}]"),
        ("ExecuteStatement", "'TableName':'$OWN','Statement':'SELECT * FROM \\'$T\\'.\\'$OWN\\''"),
        ("ExecuteStatement", "'Statement':'FROM \\'$T\\' WHERE pk = 1 SET a = 1'"),
        ("BatchExecuteStatement", "'Statements':[{'Statement':'SELECT * FROM \\'$OWN\\''},{'Statement':'DELETE FROM \\'$T\\' WHERE pk = 1'}]"),
        ("ExecuteTransaction",
            "'TransactStatements':[{'Statement':'DELETE FROM \\'$OWN\\' WHERE pk = 1'},{'Statement':'EXISTS(SELECT * FROM \\'$T\\' WHERE a = 1)'}]"),
        ("UpdateTimeToLive", "'TableName':'$T','TimeToLiveSpecification':{'AttributeName':'at','Enabled':true}"),
        ("UpdateContinuousBackups", "'TableName':'$T','PointInTimeRecoverySpecification':{'PointInTimeRecoveryEnabled':true}"),
        ("UpdateContributorInsights", "'TableName':'$T','ContributorInsightsAction':'ENABLE'"),
        ("EnableKinesisStreamingDestination DisableKinesisStreamingDestination UpdateKinesisStreamingDestination",
            "'TableName':'$T','StreamArn':'arn:aws:kinesis:us-east-1:123456789012:stream/changes'"),
        ("CreateGlobalTable UpdateGlobalTable DescribeGlobalTable DescribeGlobalTableSettings UpdateGlobalTableSettings",
            "'GlobalTableName':'$T','ReplicationGroup':[],'ReplicaUpdates':[]"),
        ("TagResource UntagResource ListTagsOfResource PutResourcePolicy GetResourcePolicy DeleteResourcePolicy",
            $"'TableName':'$OWN','ResourceArn':'{Arn}$T','Tags':[],'TagKeys':[],'Policy':'{{}}'"),
        ("DescribeStream GetShardIterator",
            $"'StreamArn':'{Arn}$T/stream/$OWN','ShardId':'shardId-00000000000000000000-00000000','ShardIteratorType':'LATEST'"),
        ("CreateBackup", "'TableName':'$T','BackupName':'monday'"),
        ("DescribeBackup DeleteBackup RestoreTableFromBackup", $"'BackupArn':' {Arn}$T/backup/{Id}','TargetTableName':'$OWN'"),
        ("RestoreTableFromBackup", $"'BackupArn':'{Arn}$OWN/backup/{Id}','TargetTableName':'$T'"),
        ("RestoreTableToPointInTime", "'SourceTableName':'$T','TargetTableName':'$OWN'"),
        ("RestoreTableToPointInTime", $"'SourceTableName':'$OWN','SourceTableArn':'{Arn}$T','TargetTableName':'$OWN'"),
        ("RestoreTableToPointInTime", "'SourceTableName':'$OWN','TargetTableName':'$T'"),
        ("ExportTableToPointInTime ListExports ListImports", $"'TableArn':'{Arn}$T','S3Bucket':'shop'"),
        ("DescribeExport", $"'ExportArn':'{Arn}$T/export/{Id}'"),
        ("DescribeImport", $"'ImportArn':'{Arn}$T/import/{Id}'"),
        ("CreateTable", $"'TableName':'$T',{Definition}"),
    ];

    readonly AccessGuard _guard = new([], _ => false, TimeProvider.System);
    readonly (string Own, string Second, string Other) _tables = (SharedApi.NewName(), SharedApi.NewName(), SharedApi.NewName());
    TestEndpoint _writer = null!;
    TestEndpoint _reader = null!;
    TestEndpoint _unlimited = null!;

    public async Task InitializeAsync()
    {
        _guard.Learn(new AccessList { Tokens = { TokenOf("writer", AccessRole.Writer), TokenOf("reader", AccessRole.Reader) } });
        (_writer, _reader) = (await TestEndpoint.StartAsync(guard: _guard), await TestEndpoint.StartAsync(guard: _guard));
        _unlimited = await TestEndpoint.StartAsync();
        _writer.Http.DefaultRequestHeaders.Add("X-Amz-Security-Token", "actk_writer");
        _reader.Http.DefaultRequestHeaders.Add("X-Amz-Security-Token", "actk_reader");

        Token TokenOf(string name, AccessRole role) => new()
        {
            Name = name,
            Role = role,
            Hash = ByteString.CopyFrom(Credential.Of("actk_" + name).ToHash()),
            Limits = new AccessLimits { Tables = { _tables.Own, _tables.Second } },
        };
    }

    public async Task DisposeAsync()
    {
        foreach (var endpoint in new[] { _writer, _reader, _unlimited }) await endpoint.DisposeAsync();
        _guard.Dispose();
    }

    [Fact]
    public async Task Each_operation_is_allowed_on_the_tokens_table_and_denied_on_another()
    {
        var wrong = new List<string>();
        foreach (var (operations, members) in Requests)
        {
            foreach (var operation in operations.Split(' '))
            {
                if (await ErrorAsync(_writer, operation, members, _tables.Second) is (Denied or "InternalServerError") and var own)
                    wrong.Add($"{operation} on the token's table: {own}");
                if (await ErrorAsync(_writer, operation, members, _tables.Other) is not Denied and var other)
                    wrong.Add($"{operation} on another table: '{other}'");
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public async Task No_operation_is_missing_from_these_tests()
    {
        await using var service = new DynamoDbService(
            (await SharedApi.GetAsync()).Node.Tables, TimeProvider.System, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance,
            new Transfers.NoBuckets());

        var others = OperationTable.Of(service).Names.Except(Requests.SelectMany(request => request.Operations.Split(' ')));

        Assert.Equal(["DescribeEndpoints", "DescribeLimits", "GetRecords", "ImportTable", "ListGlobalTables", "ListTables"], others.Order());
    }

    [Fact]
    public async Task A_list_that_names_no_table_is_denied()
    {
        foreach (var list in new[] { "Tables", "GlobalTables", "Streams", "Backups", "Exports", "Imports", "ContributorInsights" })
            Assert.Equal((list, Denied), (list, await ErrorAsync(_writer, "List" + list, $"'ExclusiveStartStreamArn':'{Arn}$OWN/stream/a'")));
        Assert.Equal(("", ""), (await ErrorAsync(_reader, "DescribeLimits", ""), await ErrorAsync(_reader, "DescribeEndpoints", "")));
    }

    [Fact]
    public async Task An_iterator_or_a_backup_of_another_table_is_useless()
    {
        foreach (var (table, expected) in new[] { (_tables.Own, ""), (_tables.Other, Denied) })
        {
            var created = await CreateAsync(table);
            var stream = $"'StreamArn':'{created.GetProperty("TableDescription").GetProperty("LatestStreamArn")}'";
            var shard = (await SendAsync(_unlimited, "DescribeStream", stream)).GetProperty("StreamDescription").GetProperty("Shards")[0];
            var iterator = await SendAsync(
                _unlimited, "GetShardIterator", $"{stream},'ShardId':'{shard.GetProperty("ShardId")}','ShardIteratorType':'TRIM_HORIZON'");
            Assert.Equal(expected, await ErrorAsync(_reader, "GetRecords", $"'ShardIterator':'{iterator.GetProperty("ShardIterator")}'"));
        }

        var backup = await SendAsync(_unlimited, "CreateBackup", "'TableName':'$T','BackupName':'monday'", _tables.Other);
        var id = backup.GetProperty("BackupDetails").GetProperty("BackupArn").GetString()!.Split('/')[^1];
        var renamed = $"'BackupArn':'{Arn}$OWN/backup/{id}','TargetTableName':'$T'";
        foreach (var operation in new[] { "DescribeBackup", "DeleteBackup", "RestoreTableFromBackup" })
            Assert.Equal("BackupNotFoundException", await ErrorAsync(_writer, operation, renamed, _tables.Second));
    }

    [Fact]
    public async Task An_import_reads_only_exports_of_the_tokens_tables()
    {
        var (own, other) = (await ExportAsync(_tables.Own), await ExportAsync(_tables.Other));

        foreach (var (bucket, prefix) in new[] { ("shop", other), ("shop", ""), ("shop", "out/"), ("shop", $"{own}../../../{other}"), ("bank", own) })
            Assert.Equal((prefix, Denied), (prefix, await ImportAsync(bucket, prefix, _tables.Second)));
        Assert.Equal(Denied, await ImportAsync("shop", own, SharedApi.NewName()));
        Assert.Equal("", await ImportAsync("shop", own, _tables.Second));

        async Task<string> ExportAsync(string table)
        {
            await CreateAsync(table);
            const string recovery = "'TableName':'$T','PointInTimeRecoverySpecification':{'PointInTimeRecoveryEnabled':true}";
            await SendAsync(_unlimited, "UpdateContinuousBackups", recovery, table);
            var export = await SendAsync(_unlimited, "ExportTableToPointInTime", $"'TableArn':'{Arn}$T','S3Bucket':'shop','S3Prefix':'out'", table);
            return $"out/AWSDynamoDB/{export.GetProperty("ExportDescription").GetProperty("ExportArn").GetString()!.Split('/')[^1]}/data/";
        }

        Task<string> ImportAsync(string bucket, string prefix, string table) => ErrorAsync(
            _writer, "ImportTable",
            $"'S3BucketSource':{{'S3Bucket':'{bucket}','S3KeyPrefix':'{prefix}'}},'InputFormat':'DYNAMODB_JSON',"
            + $"'TableCreationParameters':{{'TableName':'$T',{Definition}}}",
            table);
    }

    [Fact]
    public async Task A_reader_runs_only_statements_that_select()
    {
        await CreateAsync(_tables.Own);

        Assert.Equal("", await ErrorAsync(_reader, "ExecuteStatement", "'Statement':'(SELECT * FROM \\'$OWN\\')'"));
        Assert.Equal(Denied, await ErrorAsync(_reader, "ExecuteStatement", "'Statement':'DELETE FROM \\'$OWN\\' WHERE pk = 1'"));
        Assert.Equal("ValidationException", await ErrorAsync(_reader, "ExecuteStatement", "'Statement':'SELECT * FROM'"));
        Assert.Equal(Denied, await ErrorAsync(_reader, "TagResource", $"'ResourceArn':'{Arn}$OWN','Tags':[]"));
    }

    Task<JsonElement> CreateAsync(string table) => SendAsync(
        _unlimited, "CreateTable",
        $"'TableName':'$T',{Definition},'StreamSpecification':{{'StreamEnabled':true,'StreamViewType':'KEYS_ONLY'}}", table);

    async Task<string> ErrorAsync(TestEndpoint endpoint, string operation, string members, string table = "") =>
        TestEndpoint.ErrorOf(await SendAsync(endpoint, operation, members, table));

    Task<JsonElement> SendAsync(TestEndpoint endpoint, string operation, string members, string table = "") => endpoint.SendAsync(
        operation,
        $"{{{members}}}".Replace('\'', '"').Replace("$T", table, StringComparison.Ordinal).Replace("$OWN", _tables.Own, StringComparison.Ordinal));
}
