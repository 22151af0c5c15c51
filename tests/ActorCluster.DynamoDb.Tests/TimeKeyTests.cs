using ActorCluster.Tables.Typed;
using Amazon.DynamoDBv2.Model;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>A key that a typed table orders as a time has that order in queries too.</summary>
public sealed class TimeKeyTests
{
    sealed record Reading(string Sensor, DateTimeOffset Taken);

    [Fact]
    public async Task A_query_pages_through_a_range_of_instants()
    {
        var (node, name, start) = (await SharedApi.GetAsync(), SharedApi.NewName(), new DateTimeOffset(2026, 3, 4, 10, 0, 0, TimeSpan.Zero));
        var readings = node.Node.TableClient.Of(name, new TableShape<Reading>(reading => reading.Sensor, reading => reading.Taken));
        await readings.PutAllAsync([.. Enumerable.Range(0, 4).Select(n => new Reading("a", start.AddSeconds(n / 2.0).ToOffset(new(-n, 0, 0))))]);

        var query = new QueryRequest(name)
        {
            KeyConditionExpression = "sensor = :sensor AND taken > :start",
            ExpressionAttributeValues = new() { [":sensor"] = new("a"), [":start"] = new("2026-03-04T10:00:00Z") },
            Limit = 1,
        };
        Assert.Equal(
            ["2026-03-04T09:00:00.5-01:00", "2026-03-04T08:00:01-02:00", "2026-03-04T07:00:01.5-03:00"],
            await node.Client.Paginators.Query(query).Responses.SelectMany(page => page.Items).Select(item => item["taken"].S).ToListAsync());
    }
}
