using ActorCluster.Grains;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Remote;

namespace ActorCluster.Client.Tests;

/// <summary>What a client reaches on a real node.</summary>
public sealed class ClientAccessTests : IAsyncLifetime
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("actorcluster-access-test");
    ClusterNode _node = null!;
    ActorClusterClient _client = null!;

    public async Task InitializeAsync()
    {
        var address = Ports.TakeAddress();
        _node = new ClusterNode(
            new ActorClusterOptions { Name = "n1", Listen = address, Seeds = [address], Expect = 1, Partitions = 1, DataDirectory = _directory.FullName },
            new ClusterNodeSetup { Kinds = new GrainKinds().Add<CallerGrain>("caller") });
        await _node.StartAsync();
        await _node.Joined.WaitAsync(TimeSpan.FromSeconds(60));
        _client = await ActorClusterClient.ConnectAsync([_node.System.Address]);
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _node.StopAsync();
        _directory.Delete(recursive: true);
    }

    [Theory]
    [InlineData("membership")]
    [InlineData("probe")]
    [InlineData("raft/0")]
    [InlineData("partitions")]
    [InlineData("placement")]
    [InlineData("leader-scout")]
    [InlineData("grains")]
    [InlineData("$1")] // where the node waits for other nodes' answers: a client could answer instead
    public async Task Actors_that_serve_members_only_are_closed_to_clients(string actor)
    {
        var refused = new TaskCompletionSource<ClientMessageRefused>(TaskCreationOptions.RunContinuationsAsynchronously);
        _node.System.EventStream.Subscribe<ClientMessageRefused>(refused.SetResult);

        var trouble = await Assert.ThrowsAnyAsync<DeadLetterException>(() => AskAsync<object>(actor, new GetMembers()));

        Assert.Contains("may not send", trouble.Message);
        Assert.Equal(actor, (await refused.Task).TargetId);
    }

    [Fact]
    public async Task Actors_that_serve_clients_answer_them()
    {
        Assert.Single((await AskAsync<Members>("admin", new GetMembers())).Members_);
        Assert.NotNull(await AskAsync<Located>("grains", new Locate { Kind = "counter", Identity = "c" }));
    }

    /// <summary>Says who called it.</summary>
    sealed class CallerGrain : ReplicatedGrain<StringValue>
    {
        public CallerGrain() => On<Empty>(_ => new StringValue { Value = $"{Turn.Current!.Caller?.Kind}" });
    }

    [Fact]
    public async Task A_client_is_no_grain_whatever_it_says_to_an_activation()
    {
        await _client.Grains.CallAsync<StringValue>("caller", "c", new Empty());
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
        _client.Cluster.System.Root.RequestAsync<T>(PID.FromAddress(_node.System.Address, actor), question, new CancellationTokenSource(TimeSpan.FromSeconds(30)).Token);
}
