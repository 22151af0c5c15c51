using ActorCluster.Engine.Tests.Grains;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Rules;

public interface IExporter : IGrain
{
    [GrainTimeout(30)]
    Task Export(int seconds);

    [GrainTimeout(2)]
    Task DeclaredOnInterface();

    Task DeclaredOnClass();

    Task Undeclared();
}

/// <summary>A handler and an activation can declare their own timeouts.</summary>
public sealed class TimeoutTests : RuleTest
{
    readonly TaskCompletionSource<TimeSpan> _canceled = new();
    int _runs;

    public TimeoutTests() => Options = Options with { Limit = TimeSpan.FromMinutes(2) };

    [Fact]
    public void A_caller_waits_for_as_long_as_the_interface_declares() => Run(AddKinds, async () =>
    {
        await Client.Exporter("a").Export(20);
        Assert.Equal((1, 1), (_runs, await Probe("exports").Balance()));
    });

    [Fact]
    public void A_call_fails_after_its_declared_timeout() => Run(AddKinds, async () =>
    {
        var start = Cluster.Time.GetTimestamp();
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => Client.Exporter("a").Export(60));
        Assert.InRange(Cluster.Time.GetElapsedTime(start).TotalSeconds, 29, 36);
    });

    [Theory]
    [InlineData("interface", 2)]
    [InlineData("class", 8)]
    [InlineData("service", 12)]
    [InlineData("delegate", 16)]
    [InlineData("node", 14)]
    public void A_sent_call_is_canceled_after_its_timeout(string declaredOn, int seconds)
    {
        Options = Options with { Grains = new() { BackgroundTimeout = TimeSpan.FromSeconds(14) } };
        Run(AddKinds, async () =>
        {
            await Cluster.Client().SubscribeAsync("exports", "exporter", "a");
            await (declaredOn switch
            {
                "interface" => Send(to => to.Exporter("a").DeclaredOnInterface()),
                "class" => Send(to => to.Exporter("a").DeclaredOnClass()),
                "service" => Send(to => to.Cart("a").PayAsync(new Card())),
                "delegate" => Cluster.Client().PublishAsync("exports", new ExportRequested()),
                _ => Send(to => to.Exporter("a").Undeclared()),
            });
            var elapsed = await new ValueTask<TimeSpan>(_canceled.Task); // The wrapper keeps runtime async on this thread.
            Assert.InRange(elapsed.TotalSeconds, seconds - 0.5, seconds + 1);
        });

        Task Send(Action<IGrainCaller> call) => Probe("sender").Plain(Script(me => me.Send(call)));
    }

    [Fact]
    public void An_activation_can_take_as_long_as_it_declares() => Run(AddKinds, async () =>
    {
        await Client.Exporter("slow").Export(0);
        Assert.Equal((1, 1), (await Probe("activations").Balance(), await Probe("exports").Balance()));
    });

    GrainKinds AddKinds(GrainKinds kinds) => kinds.Add("exporter", () => new ExporterGrain(this)).Add("cart", () => new SlowCart(this));

    async Task WaitForDeadline()
    {
        var start = Cluster.Time.GetTimestamp();
        using var registration = Turn.Current!.Deadline.Register(() => _canceled.TrySetResult(Cluster.Time.GetElapsedTime(start)));
        await new ValueTask(_canceled.Task); // The wrapper keeps runtime async on this thread.
    }

    public sealed record ExportRequested;

    sealed class ExporterGrain : Grain<Money>, IExporter
    {
        readonly TimeoutTests _test;

        public ExporterGrain(TimeoutTests test)
        {
            _test = test;
            OnEvent<ExportRequested>([GrainTimeout(16)] (_) => test.WaitForDeadline());
        }

        public async Task Export(int seconds)
        {
            _test._runs++;
            await _test.Delay(seconds * 1_000);
            await Grains.Probe("exports").Add(1);
        }

        public Task DeclaredOnInterface() => _test.WaitForDeadline();

        [GrainTimeout(8)]
        public Task DeclaredOnClass() => _test.WaitForDeadline();

        public Task Undeclared() => _test.WaitForDeadline();

        [GrainTimeout(20)]
        protected override async Task OnActivateAsync(CancellationToken ct)
        {
            if (Identity != "slow") return;
            await _test.Delay(15_000);
            await Grains.Probe("activations").Add(1);
        }
    }

    sealed class SlowCart(TimeoutTests test) : CartBase<CartState>
    {
        protected override Total Add(Item item) => new();

        [GrainTimeout(12)]
        protected override async Task<Total> PayAsync(Card card, CancellationToken ct)
        {
            await test.WaitForDeadline();
            return new Total();
        }
    }
}
