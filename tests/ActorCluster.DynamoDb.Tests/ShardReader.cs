using System.Globalization;
using System.Text.Json;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>
/// Reads a stream by Amazon's rules: a shard is read after its parent has ended, and it has ended when there is no next iterator. Within these rules
/// it takes the least favorable order, the newest shard first.
/// </summary>
sealed class ShardReader(InProcessCluster node, string arn)
{
    /// <summary>The next iterator of each shard that was started, or null if the shard has ended.</summary>
    public Dictionary<string, string?> Iterators { get; } = new(StringComparer.Ordinal);

    public List<Change> Changes { get; } = [];

    public async Task<IReadOnlyList<Shard>> ListAsync(object? filter = null)
    {
        var shards = new List<Shard>();
        string? after = null;
        do
        {
            var request = new { StreamArn = arn, Limit = 3, ExclusiveStartShardId = after, ShardFilter = filter };
            var page = (await node.CallStreamsAsync("DescribeStream", request)).GetProperty("StreamDescription");
            shards.AddRange(page.GetProperty("Shards").EnumerateArray().Select(shard => new Shard(
                Text(shard, "ShardId")!,
                Text(shard, "ParentShardId"),
                Text(shard.GetProperty("SequenceNumberRange"), "StartingSequenceNumber")!,
                Text(shard.GetProperty("SequenceNumberRange"), "EndingSequenceNumber"))));
            after = Text(page, "LastEvaluatedShardId");
        }
        while (after is not null);
        return shards;
    }

    /// <summary>Reads until no shard has more records.</summary>
    public async Task CatchUpAsync()
    {
        for (var hasProgressed = true; hasProgressed;)
        {
            hasProgressed = false;
            var shards = await ListAsync();
            foreach (var shard in shards.Reverse())
            {
                if (shards.Any(s => s.Id == shard.Parent) && Iterators.GetValueOrDefault(shard.Parent!, "") is not null) continue;
                hasProgressed |= await ReadAsync(shard.Id);
            }
        }
    }

    async Task<bool> ReadAsync(string shard)
    {
        if (!Iterators.TryGetValue(shard, out var iterator))
        {
            var request = new { StreamArn = arn, ShardId = shard, ShardIteratorType = "TRIM_HORIZON" };
            iterator = Text(await node.CallStreamsAsync("GetShardIterator", request), "ShardIterator");
        }

        if (iterator is null) return false;
        var read = await node.CallStreamsAsync("GetRecords", new { ShardIterator = iterator, Limit = 7 });
        Changes.AddRange(read.GetProperty("Records").EnumerateArray().Select(record => record.GetProperty("dynamodb")).Select(change => new Change(
            shard,
            Text(change, "SequenceNumber")!,
            Text(change.GetProperty("Keys").GetProperty("pk"), "S")!,
            int.Parse(Text(change.GetProperty("NewImage").GetProperty("v"), "N")!, CultureInfo.InvariantCulture))));
        Iterators[shard] = Text(read, "NextShardIterator");
        return Iterators[shard] is null || read.GetProperty("Records").GetArrayLength() > 0;
    }

    static string? Text(JsonElement json, string name) => json.TryGetProperty(name, out var value) ? value.GetString() : null;

    public sealed record Shard(string Id, string? Parent, string Start, string? End);

    public sealed record Change(string Shard, string Sequence, string Key, int Version);
}
