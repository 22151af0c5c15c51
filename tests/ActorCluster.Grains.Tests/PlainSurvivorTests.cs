using System.Collections.Concurrent;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Cluster;
using static ActorCluster.Grains.Tests.LostLeadershipTests;

namespace ActorCluster.Grains.Tests;

/// <summary>A plain virtual actor outlasts the leaders of its partition, but never its successor.</summary>
public sealed class PlainSurvivorTests
{
    readonly ConcurrentDictionary<string, bool> _received = new(StringComparer.Ordinal);
    readonly TaskCompletionSource _held = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    sealed class Counter(PlainSurvivorTests test) : IActor
    {
        int _count;

        public async Task ReceiveAsync(IContext context)
        {
            test._received[context.Message!.GetType().Name] = true;
            if (context.Message is GrainCall)
            {
                var count = new Int32Value { Value = ++_count }.ToByteString();
                context.Respond(new GrainReply { MessageType = Int32Value.Descriptor.FullName, Message = count });
            }

            if (context.Message is not BoolValue holds) return;
            if (holds.Value && test._held.TrySetResult()) await test._released.Task;
            context.Respond(new Int32Value { Value = ++_count });
        }
    }

    Task<TestCluster> StartAsync(GrainOptions options) => TestCluster.StartAsync(
        partitions: 1, grains: options, configure: config => config.WithClusterKind("plain", Props.FromProducer(() => new Counter(this))));

    static async Task<int> CountAsync(TestNode node, bool holds = false) =>
        (await node.Cluster.RequestAsync<Int32Value>("x", "plain", new BoolValue { Value = holds }, Soon)).Value;

    [Fact]
    public async Task It_keeps_its_memory_and_its_waiting_reply_under_every_later_leader()
    {
        await using var cluster = await StartAsync(new GrainOptions { ActivationTimeout = WaitTimeout });
        var (first, count) = (cluster.LeaderOf("x"), 0);
        var others = cluster.Nodes.Where(node => node != first).ToList();
        var held = CountAsync(others[1], holds: true);
        await _held.Task.WaitAsync(Soon);
        await HandOverAsync(cluster, others[0]);
        _released.SetResult();
        Assert.Equal(++count, await held);

        foreach (var leader in others.Append(first).Append(others[0]))
        {
            await HandOverAsync(cluster, leader);
            foreach (var node in cluster.Nodes) Assert.Equal(++count, await CountAsync(node));
        }

        Assert.Equal(++count, (await others[1].Runtime.Grains.CallAsync<Int32Value>("plain", "x", new Empty(), Soon)).Value);
        Assert.Equal(["BoolValue", "GrainCall", "Started", "Touch"], _received.Keys.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Once_it_has_a_successor_it_neither_replies_nor_returns()
    {
        await using var cluster = await StartAsync(new GrainOptions());
        var first = cluster.LeaderOf("x");
        var second = cluster.Nodes.First(node => node != first);
        for (var count = 1; count <= 10; count++) Assert.Equal(count, await CountAsync(first));
        var old = (await first.Cluster.GetAsync("x", "plain", Soon))!;
        await HandOverAsync(cluster, second);
        await CountAsync(second);

        cluster.SetState(first, MemberState.Unreachable);
        await UntilAsync(() => second.Cluster.GetAsync("x", "plain", Soon), pid => pid?.Address == second.System.Address);
        cluster.SetState(first, MemberState.Up);
        await Assert.ThrowsAsync<DeadLetterException>(() => first.System.Root.RequestAsync<Int32Value>(old, new BoolValue(), Soon));

        await HandOverAsync(cluster, first);
        Assert.InRange(await CountAsync(first), 1, 9);
        await UntilAsync(() => first.System.ProcessRegistry.Get(old) == first.System.DeadLetter);
    }

    [Fact]
    public async Task Its_own_node_stops_it_when_it_is_idle()
    {
        var isShort = false;
        var options = new GrainOptions { Idle = TimeSpan.FromSeconds(8), IsMemoryShort = () => Volatile.Read(ref isShort) };
        await using var cluster = await StartAsync(options);
        var first = cluster.LeaderOf("x");
        var second = cluster.Nodes.First(node => node != first);
        await CountAsync(first);
        await HandOverAsync(cluster, second);
        await CountAsync(second);

        Volatile.Write(ref isShort, true);
        await UntilAsync(() => first.Events.Any(e => e.What == GrainEventKind.Passivated), () => string.Join('\n', first.Events));

        // The leader's own sweep may find the actor gone before the report arrives.
        await UntilAsync(() => second.Events.Last().What is GrainEventKind.Passivated or GrainEventKind.Deactivated);
        Assert.Equal(1, await CountAsync(first));
        Assert.DoesNotContain("Passivate", _received.Keys);
    }
}
