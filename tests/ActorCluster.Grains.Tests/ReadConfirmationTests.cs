using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>A commit confirms only the reads that began before its turn, and no read is confirmed after another writer's change.</summary>
public sealed class ReadConfirmationTests
{
    [Theory]
    [InlineData("read", "write", true)]
    [InlineData("write", "read", false)]
    public async Task G3_A_read_without_a_ReadIndex_replies_only_after_the_commit_of_a_later_turn(string first, string second, bool replies)
    {
        var meeting = new Rendezvous();
        UnconfirmedLeaderGroup? group = null;
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1, partitions: 1, kinds: () => new GrainKinds().Add("slow", () => new SlowGrain(meeting)), wrap: inner => group = new(inner));
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        var calls = new Dictionary<string, Task>();
        foreach (var name in new[] { first, second })
        {
            IMessage message = name == "read" ? new CounterGet() : new CounterAdd();
            calls[name] = cluster.Nodes[0].Runtime.Grains.CallAsync<CounterValue>("slow", "x", message, patience.Token);
            await meeting.Reached($"{name} began");
        }

        meeting.Open("write may return");
        await calls["write"];
        group!.IsInDoubt = true;
        meeting.Open("read may return");
        if (!replies) patience.CancelAfter(TimeSpan.FromMilliseconds(300));

        Assert.Equal(replies ? null : typeof(GrainCallException), (await Record.ExceptionAsync(() => calls["read"]))?.GetType());
    }

    /// <summary>The test commits the repair itself, because the repair service would also end the activation.</summary>
    [Fact]
    public async Task G3_An_activation_that_only_reads_is_fenced_by_a_change_to_its_row()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1, partitions: 1);
        var runtime = cluster.Nodes[0].Runtime;
        var replica = runtime.State.Replicas.Single();
        for (var value = 1; value <= 3; value++)
        {
            var state = new CounterState { Value = value }.ToByteString();
            var repair = new GrainCommand { Kind = "counter", Identity = "x", Repair = new RepairCommand(), HasState = true, State = state };
            var entry = Commands.Of(GrainStatePart.PartName, repair.ToByteString(), session: null, 0, replica.NowMs, StableHash.Of("x"));
            var (reply, failure, _) = await replica.ProposeWithIndexAsync(entry, TestCluster.Soon());
            Assert.Null(failure ?? reply!.Failure);

            Assert.Equal(value, (await runtime.Grains.CallAsync<CounterValue>("counter", "x", new CounterGet(), TestCluster.Soon())).Value);
        }
    }

    sealed class SlowGrain : ReplicatedGrain<CounterState>
    {
        public SlowGrain(Rendezvous meeting)
        {
            On<CounterAdd>(_ => ReplyAsync("write", ++State.Value));
            OnRead<CounterGet>(_ => ReplyAsync("read", State.Value));

            async Task<IMessage> ReplyAsync(string name, long value)
            {
                meeting.Open($"{name} began");
                await meeting.Reached($"{name} may return");
                return new CounterValue { Value = value };
            }
        }
    }
}
