using System.Globalization;
using ActorCluster.DynamoDb.Tasks;
using ActorCluster.DynamoDb.Transfers;
using ActorCluster.Protocol.Tables;
using Amazon.DynamoDBv2;
using Amazon.DynamoDBv2.Model;
using Microsoft.Extensions.Logging.Abstractions;
using TableStatus = Amazon.DynamoDBv2.TableStatus;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>Tests table backups and point-in-time recovery.</summary>
public class BackupTests
{
    const string Arn = "arn:aws:dynamodb:us-east-1:123456789012:table/";

    [Fact]
    public async Task A_deleted_table_is_restored_from_its_backup()
    {
        var (client, table, restored) = ((await SharedApi.GetAsync()).Client, await ShopTable.CreateAsync(), SharedApi.NewName());
        for (var i = 0; i < 150; i++) await client.PutItemAsync(table, ShopTable.Item($"c{i % 7}", $"{i:000}", i, i % 3 == 0 ? "open" : null));
        var backup = (await client.CreateBackupAsync(new CreateBackupRequest { TableName = table, BackupName = "before" })).BackupDetails;
        await UntilAsync(async () => (await DescribeAsync()).BackupDetails.BackupStatus == BackupStatus.AVAILABLE);
        await client.DeleteTableAsync(table);

        Assert.Equal((150, table), ((await DescribeAsync()).SourceTableDetails.ItemCount, (await DescribeAsync()).SourceTableDetails.TableName));
        Assert.Equal(
            backup.BackupArn, Assert.Single((await client.ListBackupsAsync(new ListBackupsRequest { TableName = table })).BackupSummaries).BackupArn);
        var begun = (await client.RestoreTableFromBackupAsync(
            new RestoreTableFromBackupRequest { BackupArn = backup.BackupArn, TargetTableName = restored })).TableDescription;
        Assert.Equal(
            (TableStatus.CREATING, true, 1), (begun.TableStatus, begun.RestoreSummary.RestoreInProgress, begun.GlobalSecondaryIndexes.Count));
        await ActiveAsync(client, restored);

        var open = new QueryRequest
        {
            TableName = restored,
            IndexName = "by-state",
            KeyConditionExpression = "#s = :s",
            ExpressionAttributeNames = new() { ["#s"] = "state" },
            ExpressionAttributeValues = new() { [":s"] = new() { S = "open" } },
        };
        Assert.Equal((150, 50), ((await client.ScanAsync(new ScanRequest(restored))).Count, (await client.QueryAsync(open)).Count));
        Assert.Equal(BackupStatus.DELETED, (
            await client.DeleteBackupAsync(new DeleteBackupRequest { BackupArn = backup.BackupArn })).BackupDescription.BackupDetails.BackupStatus);
        Assert.Equal($"Backup not found: {backup.BackupArn}", (await Assert.ThrowsAsync<BackupNotFoundException>(DescribeAsync)).Message);

        async Task<BackupDescription> DescribeAsync() =>
            (await client.DescribeBackupAsync(new DescribeBackupRequest { BackupArn = backup.BackupArn })).BackupDescription;
    }

    [Fact]
    public async Task A_table_is_restored_to_a_point_in_time()
    {
        var (node, table, restored) = (await SharedApi.GetAsync(), await ShopTable.CreateAsync(), SharedApi.NewName());
        await node.SendAsync(
            "UpdateContinuousBackups",
            $$$"""{"TableName":"{{{table}}}","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}}""");
        for (var i = 0; i < 20; i++) await node.Client.PutItemAsync(table, ShopTable.Item("a", $"{i:00}", i));
        var moment = await LatestAsync();
        await UntilAsync(async () => await LatestAsync() > moment); // The following writes are after that time.
        for (var i = 0; i < 20; i++)
        {
            if (i % 2 == 0) await node.Client.DeleteItemAsync(table, ShopTable.Item("a", $"{i:00}"));
            await node.Client.PutItemAsync(table, ShopTable.Item("a", $"{i + 10:00}", 1_000));
        }

        var (status, answer) = await node.SendAsync("RestoreTableToPointInTime", string.Create(
            CultureInfo.InvariantCulture, $"{{\"SourceTableName\":\"{table}\",\"TargetTableName\":\"{restored}\",\"RestoreDateTime\":{moment}}}"));
        Assert.True(status == 200, answer.ToString());
        await ActiveAsync(node.Client, restored);
        var items = (await node.Client.ScanAsync(new ScanRequest(restored))).Items;
        Assert.Equal(Enumerable.Range(0, 20).Select(i => $"{i:00} {i}"), items.Select(i => $"{i["sk"].S} {i["price"].N}"));

        async Task<decimal> LatestAsync() => (await node.SendAsync("DescribeContinuousBackups", $$"""{"TableName":"{{table}}"}""")).Answer
            .GetProperty(
                "ContinuousBackupsDescription").GetProperty("PointInTimeRecoveryDescription").GetProperty("LatestRestorableDateTime").GetDecimal();
    }

    [Theory]
    [InlineData("CreateBackup", """{"TableName":"nowhere","BackupName":"abc"}""", "TableNotFoundException: Table not found: nowhere")]
    [InlineData(
        "DescribeBackup",
        $$"""{"BackupArn":"{{Arn}}nowhere/backup/01489602797149-73d8d5bc"}""",
        $"BackupNotFoundException: Backup not found: {Arn}nowhere/backup/01489602797149-73d8d5bc")]
    [InlineData("DescribeContinuousBackups", """{"TableName":"nowhere"}""", "TableNotFoundException: Table not found: nowhere")]
    [InlineData("RestoreTableToPointInTime", """{"SourceTableName":"T","TargetTableName":"new","UseLatestRestorableTime":true}""",
        "PointInTimeRecoveryUnavailableException: Point in time recovery is not enabled for table 'T'")]
    public async Task An_error_has_the_name_and_message_that_DynamoDB_uses(string operation, string body, string expected)
    {
        var table = await ShopTable.GetAsync();
        var (status, answer) = await (
            await SharedApi.GetAsync()).SendAsync(operation, body.Replace("\"T\"", $"\"{table}\"", StringComparison.Ordinal));
        var type = answer.GetProperty("__type").GetString()!;
        Assert.Equal((400, expected),
            (status, $"{type[(type.IndexOf('#', StringComparison.Ordinal) + 1)..]}: {answer.GetProperty("message")}".Replace(
                table, "T", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_task_whose_worker_died_resumes_on_the_node_that_is_queried()
    {
        var (node, table) = (await SharedApi.GetAsync(), await ShopTable.CreateAsync());
        await node.Client.PutItemAsync(table, ShopTable.Item("a", "1", 1));
        await using var service = new DynamoDbService(node.Node.Tables, TimeProvider.System, NullLogger.Instance, new NoBuckets());
        var source = (await node.Node.Tables.ReadCatalogAsync(table, default))!.Entry;
        var left = new TableTask
        {
            Id = service.Tasks.NewId(),
            Kind = TaskKind.Backup,
            Name = "left",
            Source = source,
            Copy = TableCopying.Unnamed(
            source.Definition),
            Worker = "gone"
        };
        Assert.True(await service.Tasks.Store.SaveAsync(left));

        TableTask? found = null;
        await UntilAsync(async () => (found = await service.Tasks.FindAsync(TaskKind.Backup, left.Id)) is { Standing: TaskStanding.Done });
        Assert.Equal(1ul, found!.Items);
        Assert.False(await service.Tasks.Store.SaveAsync(left)); // a stale worker changes nothing
    }

    static Task ActiveAsync(AmazonDynamoDBClient client, string table) =>
        UntilAsync(async () => (await client.DescribeTableAsync(table)).Table.TableStatus == TableStatus.ACTIVE);
}
