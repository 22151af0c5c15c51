using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public sealed class RequestContextTests : RuleTest
{
    readonly List<string> _seen = [];

    [Fact]
    public void It_flows_through_every_hop_and_message_but_never_back()
    {
        Options = Options with { Nodes = 3 };
        Run(async () =>
        {
            var second = Script(async me =>
            {
                RequestContext.Set("tenant", RequestContext.Get("tenant") + "+b");
                await me.Probe("c").Transactional(Note("transaction"));
                await me.Probe("c").OneWay(Note("one-way"));
                await me.Probe("c").Streaming(Note("stream")).ToListAsync();
                me.Send(to => to.Probe("c").Plain(Note("send")));
                me.Remind(10, self => self.Plain(Note("reminder")));
                me.StartTimer(10, self => self.Plain(Note("timer")));
            });
            RequestContext.Set("tenant", "acme");

            await Probe("a").Plain(Script(async me =>
            {
                await me.Probe("b").Plain(second);
                await me.Probe("c").Reading(Note("after"));
            }));
            await Delay(1000);

            string[] expected = ["after: acme", "one-way: acme+b", "reminder: ", "send: acme+b", "stream: acme+b", "timer: ", "transaction: acme+b"];
            Assert.Equal(expected, _seen.Order(StringComparer.Ordinal));
            Assert.Equal("acme", RequestContext.Get("tenant"));
        });
    }

    [Fact]
    public void Calls_and_messages_that_share_a_batch_keep_their_own() => Run(async () =>
    {
        await InParallel(20, async i =>
        {
            if (i % 2 == 0) RequestContext.Set("tenant", $"{i}");
            var note = Note($"{i}");
            await Probe("a").Batched(Script(me => me.Send(to => to.Probe("b").Batched(note))));
        });
        await Cluster.HealAsync();

        Assert.Equal(Enumerable.Range(0, 20).Select(i => i % 2 == 0 ? $"{i}: {i}" : $"{i}: ").Order(), _seen.Order());
    });

    [Fact]
    public void Filters_read_and_extend_it()
    {
        var filter = new Appending();
        Run(kinds => kinds.AddFilter((IIncomingGrainFilter)filter).AddFilter((IOutgoingGrainFilter)filter), async () =>
        {
            var note = Note("b");
            await Probe("a").Plain(Script(me => me.Probe("b").Plain(note)));
            Assert.EndsWith(" in out in", Assert.Single(_seen), StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_filtered_call_stays_on_the_thread_of_a_simulation(bool isTransaction) =>
        Run(kinds => kinds.AddFilter((IOutgoingGrainFilter)new Appending()), async () =>
        {
            var threads = new HashSet<int> { Environment.CurrentManagedThreadId };
            var add = Script(async me =>
            {
                await me.Probe("b").Add(1).ConfigureAwait(false);
                threads.Add(Environment.CurrentManagedThreadId);
            });

            await (isTransaction ? Probe("a").Transactional(add) : Probe("a").Plain(add));

            Assert.Single(threads);
            Assert.Equal(1, await Probe("b").Balance());
        });

    [Fact]
    public void A_value_beyond_the_limit_is_rejected_and_changes_nothing()
    {
        RequestContext.Set("tenant", "acme");
        Assert.Throws<ArgumentException>(() => RequestContext.Set("large", new string('x', RequestContext.MaxBytes)));
        Assert.Equal("tenant", Assert.Single(RequestContext.Entries).Key);
        Assert.True(RequestContext.Remove("tenant"));
        Assert.Empty(RequestContext.Entries);
    }

    int Note(string what) => Script(_ => _seen.Add($"{what}: {RequestContext.Get("tenant")}"));

    sealed class Appending : IIncomingGrainFilter, IOutgoingGrainFilter
    {
        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) => Append(" in", next);

        public Task InvokeAsync(OutgoingGrainCall call, Func<Task> next) => Append(" out", next);

        static Task Append(string text, Func<Task> next)
        {
            RequestContext.Set("tenant", RequestContext.Get("tenant") + text);
            return next();
        }
    }
}
