using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Proto.Cluster;

namespace ActorCluster.Tests.Upgrades;

/// <summary>
/// Tests the promise that a release's data directories open intact in every later release. Data/make wrote these with that release's nodes.
/// </summary>
public sealed class OldDataTests
{
    [Theory]
    [InlineData("one", null)]
    [InlineData("three", null)]
    [InlineData("three", LostNodeDataAttribute.GracePeriod)]
    [InlineData("three", LostNodeDataAttribute.Manual)]
    public async Task Data_from_a_release_is_readable_and_writable(string name, string? lostUnder)
    {
        await using var cluster = new UpgradedCluster(level: 2, () => new());
        var contents = ReleaseData.Extract<Contents>("0.1.0", name, cluster.Folder);
        var names = contents.Members.Keys.Order(StringComparer.Ordinal).ToArray();

        // The clocks start at the time the data was written, because idle sessions expire. Both kinds of store must be able to load the data.
        await cluster.StartAsync(
            contents.Time,
            names,
            options => options.KeysOn = options.GrainsOn = options.Name == names[^1] ? StatePlace.Disk : StatePlace.Memory,
            lostUnder);

        var nodes = cluster.Nodes;
        Assert.All(nodes, node => Assert.Equal((contents.ClusterId, contents.Members[node.Name]), (node.Membership.ClusterId, node.Uid.Value)));
        foreach (var node in nodes) await HoldsAsync(node, contents);
        await RepeatAsync(nodes[^1], contents);
        Assert.Equal(58, (await nodes[0].Grains.CallAsync<CounterValue>("counter", "counter-9", new CounterAdd { Amount = 1 }, Soon)).Value);
    }

    static async Task HoldsAsync(ClusterNode node, Contents contents)
    {
        foreach (var (key, value) in contents.Values) Assert.Equal(value, (await GetAsync(key)).Value.ToByteArray());
        for (var i = 0; i < 10; i++) Assert.False((await GetAsync($"key-{i}")).Found); // they were deleted
        foreach (var (identity, count) in contents.Counters)
            Assert.Equal(count, (await node.Grains.CallAsync<CounterValue>("counter", identity, new CounterGet(), Soon)).Value);

        async Task<KvReply> GetAsync(string key)
        {
            var reply = await node.Kv.ExecuteAsync(key, new KvRequest { Get = new KvGet { Key = key } }, Soon);
            Assert.Null(reply.Failure);
            return reply;
        }
    }

    /// <summary>Asserts that a retry of a completed request returns the stored reply and changes nothing.</summary>
    static async Task RepeatAsync(ClusterNode node, Contents contents)
    {
        var put = new KvRequest { Session = Numbered(1), Put = new KvPut { Key = "session", Value = ByteString.CopyFromUtf8("first") } };
        Assert.Equal(KvReply.Parser.ParseFrom(contents.Session.Put), await node.Cluster.RequestAsync<KvReply>("session", "kv", put, Soon));
        var add = new GrainCall
        {
            Session = Numbered(2),
            MessageType = CounterAdd.Descriptor.FullName,
            Message = new CounterAdd { Amount = 5 }.ToByteString(),
        };
        Assert.Equal(GrainReply.Parser.ParseFrom(contents.Session.Add), await node.Cluster.RequestAsync<GrainReply>("session", "counter", add, Soon));
        await HoldsAsync(node, contents);

        SessionRef Numbered(ulong sequence) => new() { SessionId = contents.Session.Id, Sequence = sequence, LowestPending = 1 };
    }

    sealed record Contents(
        DateTimeOffset Time,
        string ClusterId,
        Dictionary<string, ulong> Members,
        Dictionary<string, byte[]> Values,
        Dictionary<string, long> Counters,
        Answered Session);

    sealed record Answered(ulong Id, byte[] Put, byte[] Add);
}
