using System.Diagnostics;
using ActorCluster.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>Filters, awaits and idempotency keys do not keep the calls of a busy grain from sharing commits.</summary>
public sealed class BatchRuleTests : RuleTest
{
    const int Calls = 60;

    int _largestBatch;

    public BatchRuleTests() => Options = Options with { Nodes = 3, Partitions = 1, TamperCommand = Measure };

    [Theory]
    [InlineData(typeof(Forwarding), true)]
    [InlineData(typeof(Tracing), true)]
    [InlineData(typeof(Yielding), false)]
    [InlineData(typeof(Authorizing), false)]
    [InlineData(typeof(OptedIn), true)]
    public void A_filter_is_batched_if_it_awaits_only_next_or_opts_in(Type filter, bool isBatched) =>
        Run(kinds => kinds.AddFilter((IIncomingGrainFilter)Activator.CreateInstance(filter)!), async () =>
        {
            await InParallel(Calls, _ => Probe("hot").Add(1));
            Assert.Equal((Calls, isBatched), (await Probe("hot").Balance(), _largestBatch > 1));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_handler_that_can_await_is_batched_only_if_it_opts_in(bool optsIn) => Run(async () =>
    {
        var add = Script(me => me.State.Cents++);
        await InParallel(Calls, _ => optsIn ? Probe("hot").Batched(add) : Probe("hot").Plain(add));
        Assert.Equal((Calls, optsIn), (await Probe("hot").Balance(), _largestBatch > 1));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_call_that_suspends_does_not_delay_or_undo_the_calls_before_it(bool fails) => Run(async () =>
    {
        var instances = new List<ProbeGrain>();
        var replies = 0;
        var seen = (Replies: 0, Stored: 0);
        var script = Script(async me =>
        {
            instances.Add(me);
            me.State.Cents++;
            me.List.Add(new());
            if (instances.Count != Calls / 2) return;
            await me.Delay(300);
            seen = (replies, Cluster.State<Money>(ProbeGrain.KindName, "hot").Cents);
            await me.Probe("other").Plain(Script(other => other.Probe("hot").Add(100)));
            if (fails) throw new InvalidOperationException("The suspended call fails.");
        });
        await InParallel(Calls, async _ =>
        {
            if (await Record.ExceptionAsync(() => Probe("hot").Batched(script)) is null) replies++;
        });

        Assert.Equal(((Calls / 2) - 1, (Calls / 2) - 1), seen);
        Assert.Equal((Calls, 1), (instances.Count, instances.Distinct().Count()));
        Assert.Equal(fails ? Calls - 1 : Calls + 100, await Probe("hot").Balance());
        await Probe("hot").Reading(Script(me => Assert.Equal(replies, me.List.Count)));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Calls_with_keys_are_batched_and_their_duplicates_do_not_run(bool areSent) => Run(async () =>
    {
        var instances = new List<ProbeGrain>();
        var add = Script(me =>
        {
            instances.Add(me);
            me.State.Cents++;
        });
        await InParallel(Calls, i => Call($"sender{i}", $"key{i % 40}"));
        await InParallel(Calls, i => Call($"sender{i}", $"key{i}"));
        await Cluster.HealAsync();
        Assert.Equal((Calls, Calls, 1), (await Probe("hot").Balance(), instances.Count, instances.Distinct().Count()));
        Assert.True(_largestBatch > 1);

        Task Call(string sender, string key) => areSent
            ? Probe(sender).Plain(Script(me => me.Send(to => to.Once(key).Probe("hot").Batched(add))))
            : Client.Once(key).Probe("hot").Batched(add);
    });

    [Fact]
    public void Traced_calls_with_cancellation_tokens_are_batched() => Run(async () =>
    {
        using var root = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
        var turns = 0;
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name.StartsWith("ActorCluster", StringComparison.Ordinal),
            Sample = (ref options) => options.TraceId == root.TraceId ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = span => turns += span.TraceId == root.TraceId && span.Kind == ActivityKind.Server ? 1 : 0,
        };
        ActivitySource.AddActivityListener(listener);
        using var cancellation = new CancellationTokenSource();
        var add = Script(me => me.State.Cents++);
        await InParallel(Calls, _ => Probe("hot").Batched(add, cancellation.Token));
        Assert.Equal((Calls, true), (turns, _largestBatch > 1));
    });

    ByteString Measure(ByteString command)
    {
        _largestBatch = Math.Max(_largestBatch, PartitionCommand.Parser.ParseFrom(command).Calls.Count);
        return command;
    }

    public sealed class Forwarding : IIncomingGrainFilter
    {
        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) => next();
    }

    public sealed class Tracing : IIncomingGrainFilter
    {
        public async Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
        {
            using var span = new Activity(call.Method).Start();
            await next().ConfigureAwait(false);
        }
    }

    public sealed class Yielding : IIncomingGrainFilter
    {
        public async Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
        {
            if (call.Identity == "other") await Task.Yield();
            await next();
        }
    }

    public class Authorizing : IIncomingGrainFilter
    {
        readonly Func<Task> _authorize = () => Task.CompletedTask;

        public async Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
        {
            await _authorize();
            await next();
        }
    }

    [GroupCommit]
    public sealed class OptedIn : Authorizing;
}
