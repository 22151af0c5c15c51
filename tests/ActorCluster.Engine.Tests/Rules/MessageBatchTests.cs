using ActorCluster.Grains;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>The messages of one grain to another share requests and commits, and still take effect once and in order.</summary>
public sealed class MessageBatchTests : RuleTest
{
    const int Messages = 200;

    readonly List<int> _runs = [];
    readonly HashSet<ulong> _commits = [];

    public MessageBatchTests() => Options = Options with { Nodes = 3, TamperCommand = CountCommit };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_messages_of_one_sender_share_a_few_commits(bool haveKeys) => Run(async () =>
    {
        await SendAsync((to, i) => (haveKeys ? to.Once($"key{i}") : to).Probe("receiver").Batched(Append(i)));
        Assert.Equal(Enumerable.Range(0, Messages), _runs);
        Assert.Equal(_runs, await StoredAsync());
        Assert.InRange(_commits.Count, 1, 6);
    });

    [Fact]
    public void A_failing_message_holds_back_those_behind_it() => Run(async () =>
    {
        await SendAsync((to, i) => to.Probe("receiver").Batched(Append(i, failures: i == 30 ? 2 : 0)));
        Assert.Equal([.. Enumerable.Range(0, 31), 30, .. Enumerable.Range(30, Messages - 30)], _runs);
        Assert.Equal(Enumerable.Range(0, Messages), await StoredAsync());
    });

    [Theory]
    [InlineData(1)]
    [InlineData(6)]
    [InlineData(1000)]
    public void All_kinds_of_handlers_keep_the_order_whatever_the_size_of_the_queue(int maxWaiting)
    {
        ProbeOptions = new() { MaxWaiting = maxWaiting, WhenFull = WhenFull.DropOldest };
        Run(async () =>
        {
            await SendAsync((to, i) => (i % 20) switch
            {
                3 => to.Probe("receiver").Plain(Append(i)),
                8 => to.Probe("receiver").Interleaved(Append(i, delayMs: 5)),
                12 => to.Probe("receiver").Transactional(Append(i)),
                16 => to.Probe("receiver").Batched(Append(i, failures: 1, delayMs: 5)),
                _ => to.Probe("receiver").Batched(Append(i)),
            });
            Assert.Equal(Enumerable.Range(0, Messages), await StoredAsync());
        });
    }

    [Fact]
    public void A_slow_handler_runs_once_for_each_message() => Run(async () =>
    {
        await SendAsync((to, i) => to.Probe("receiver").Batched(Append(i, delayMs: i is > 100 and < 140 ? 400 : 0)));
        Assert.Equal(Enumerable.Range(0, Messages), _runs);
    });

    [Fact]
    [Trait(Suite.Name, Suite.Full)]
    public void Batches_take_effect_once_and_in_order_through_faults()
    {
        Options = new() { RecordsCrashes = true };
        for (Seed = 1; Seed <= (ulong)Sweep.Seeds(usual: 4, large: 100); Seed++)
        {
            Run(async () =>
            {
                var send = Script(me =>
                {
                    for (var i = 0; i < 40; i++)
                    {
                        var number = me.State.Cents++;
                        var script = Append(number, failures: number % 37 == 0 ? 1 : 0, delayMs: number % 23 == 0 ? 100 : 0);
                        me.Send(to => to.Probe("receiver").Batched(script));
                    }
                });
                for (var round = 0; round < 10; round++) await Task.WhenAll(Record.ExceptionAsync(() => Probe("sender").Plain(send)), Delay(500));
                await Cluster.HealAsync();
                Assert.Equal(Enumerable.Range(0, await Probe("sender").Balance()), await StoredAsync());
            });
        }
    }

    int Append(int number, int failures = 0, int delayMs = 0) => Script(async me =>
    {
        _runs.Add(number);
        me.List.Add(new() { Cents = number });
        if (delayMs > 0) await me.Delay(delayMs);
        if (failures-- > 0) throw new InvalidOperationException("The handler fails.");
    });

    async Task SendAsync(Func<IGrainCaller, int, Task> call)
    {
        await Probe("sender").Plain(Script(me =>
        {
            foreach (var i in Enumerable.Range(0, Messages)) me.Send(to => call(to, i));
        }));
        await Cluster.HealAsync();
    }

    async Task<List<int>> StoredAsync()
    {
        List<int> stored = [];
        await Probe("receiver").Reading(Script(me => stored = [.. me.List.Select(item => item.Cents)]));
        return stored;
    }

    ByteString CountCommit(ByteString command)
    {
        var part = PartitionCommand.Parser.ParseFrom(command).Part;
        if (part?.Part == GrainStatePart.PartName && GrainCommand.Parser.ParseFrom(part.Payload) is { Identity: "receiver" } turn)
            _commits.Add(turn.BaseVersion);
        return command;
    }
}
