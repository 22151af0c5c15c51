using ActorCluster.Grains;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Remote;

namespace ActorCluster.Client.Tests;

/// <summary>Tests which actors a client can reach on a real node.</summary>
public sealed class ClientAccessTests(ClientAccessTests.OneNode cluster) : IClassFixture<ClientAccessTests.OneNode>
{
    public sealed class OneNode() : SharedCluster(
        new ClusterBuilder().Partitions(1).DefaultShutdown().Kinds(kinds => kinds.Add<CallerGrain>("caller")).Connected(new()));

    [Theory]
    [InlineData("membership")]
    [InlineData("probe")]
    [InlineData("raft/0")]
    [InlineData("partitions")]
    [InlineData("placement")]
    [InlineData("leader-scout")]
    [InlineData("grains")]
    [InlineData("$1")] // the node awaits other nodes' responses here, and a client could forge one
    [InlineData("$-1")]
    public async Task Actors_that_serve_members_only_are_closed_to_clients(string actor)
    {
        var refused = new TaskCompletionSource<ClientMessageRefused>(TaskCreationOptions.RunContinuationsAsynchronously);
        var subscription = cluster.Node.System.EventStream.Subscribe<ClientMessageRefused>(refused.SetResult);

        var trouble = await Assert.ThrowsAnyAsync<DeadLetterException>(() => AskAsync<object>(actor, new GetMembers()));

        Assert.Contains("may not send", trouble.Message);
        Assert.Equal(actor, (await refused.Task).TargetId);
        subscription.Unsubscribe();
    }

    [Fact]
    public async Task Actors_that_serve_clients_respond_to_them()
    {
        Assert.Single((await AskAsync<Members>("admin", new GetMembers())).Members_);
        Assert.NotNull(await AskAsync<Located>("grains", new Locate { Kind = "counter", Identity = "c" }));
    }

    /// <summary>A grain that returns the identity of its caller.</summary>
    sealed class CallerGrain : ReplicatedGrain<StringValue>
    {
        public CallerGrain() => On<Empty>(_ => new StringValue { Value = $"{Turn.Current!.Caller?.Kind}" });
    }

    [Fact]
    public async Task A_client_cannot_impersonate_a_grain()
    {
        await cluster.Client.Grains.CallAsync<StringValue>("caller", "c", new Empty());
        var found = await AskAsync<Located>("grains", new Locate { Kind = "caller", Identity = "c" });
        var call = new GrainCall
        {
            MessageType = Empty.Descriptor.FullName,
            Caller = new GrainRef { Kind = "admin", Identity = "root" },
            Tick = new ReminderTick { Name = "pay", DueMs = 1 },
            Chain = { new TurnRef { Kind = "caller", Identity = "c", Epoch = found.Epoch, Turn = 1 } },
        };

        var reply = await AskAsync<GrainReply>(found.Id, call);

        Assert.Null(reply.Failure);
        Assert.Equal("", StringValue.Parser.ParseFrom(reply.Message).Value);
    }

    Task<T> AskAsync<T>(string actor, IMessage question) =>
        cluster.Client.Cluster.System.Root.RequestAsync<T>(PID.FromAddress(cluster.Address, actor), question, Soon);
}
