using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;
using Proto.Cluster;

namespace ActorCluster.Tests.Upgrades;

/// <summary>
/// Tests the promise that a release's data directories open intact in every later release. Data/make wrote these with that release's nodes.
/// </summary>
public sealed class OldDataTests : IDisposable
{
    readonly string _directory = Directory.CreateTempSubdirectory("old-data-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("0.1.0", "one")]
    [InlineData("0.1.0", "three")]
    public async Task Data_from_a_release_is_readable_and_writable(string release, string cluster)
    {
        var contents = ReleaseData.Extract<Contents>(release, cluster, _directory);
        var names = contents.Members.Keys.Order(StringComparer.Ordinal).ToArray();
        var addresses = Ports.TakeAddresses(names.Length);
        var nodes = names.Select((name, i) => new ClusterNode(
            new ActorClusterOptions
            {
                Name = name,
                Listen = addresses[i],
                Seeds = [.. addresses],
                Expect = names.Length,
                DataDirectory = Path.Combine(_directory, name),
                // Both kinds of store must be able to load the data.
                KeysOn = i == 0 ? StatePlace.Disk : StatePlace.Memory,
                GrainsOn = i == 0 ? StatePlace.Disk : StatePlace.Memory,
            },
            // Start at the time the data was written, because idle sessions expire.
            new ClusterNodeSetup { Time = new ShiftedTime(contents.Time) })).ToArray();
        try
        {
            await Task.WhenAll(nodes.Select(n => n.StartAsync()));
            await Task.WhenAll(nodes.Select(n => n.Joined)).WaitAsync(Soon);
            Assert.All(nodes, node => Assert.Equal((contents.ClusterId, contents.Members[node.Name]), (node.Membership.ClusterId, node.Uid.Value)));
            foreach (var node in nodes) await HoldsAsync(node, contents);
            await RepeatAsync(nodes[^1], contents);
            Assert.Equal(58, (await nodes[0].Grains.CallAsync<CounterValue>("counter", "counter-9", new CounterAdd { Amount = 1 }, Soon)).Value);
        }
        finally
        {
            foreach (var node in nodes) await node.DisposeAsync();
        }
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
