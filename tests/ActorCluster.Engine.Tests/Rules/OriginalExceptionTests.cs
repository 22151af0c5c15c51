using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public sealed class OriginalExceptionTests : IDisposable
{
    readonly List<Func<ProbeGrain, Task>> _scripts = [];
    readonly GrainTest _test;

    public OriginalExceptionTests() =>
        _test = new GrainTest(test => new ProbeGrain(_scripts, test.Time), ProbeGrain.KindName) { OriginalExceptions = true };

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task A_framework_exception_passes_two_hops_with_its_message_stack_and_cause()
    {
        _scripts.Add(_ => throw new InvalidOperationException("The cart is empty.", new KeyNotFoundException("No item.")));
        _scripts.Add(me => me.Probe("b").Plain(0));

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => _test.Probe("a").Plain(1));

        Assert.Equal("The cart is empty.", error.Message);
        Assert.Equal("No item.", Assert.IsType<KeyNotFoundException>(error.InnerException).Message);
        Assert.Contains(nameof(OriginalExceptionTests), error.StackTrace, StringComparison.Ordinal);
        Assert.Equal(OutcomeKind.NotExecuted, RequestFailedException.Find(error)?.Outcome);
    }

    [Fact]
    public async Task An_aggregate_keeps_its_message_and_all_its_exceptions()
    {
        var thrown = new AggregateException("Both failed.", new ArgumentNullException("name"), new FormatException("No date."));
        _scripts.Add(_ => throw thrown);

        var error = await Assert.ThrowsAsync<AggregateException>(() => _test.Probe("a").Plain(0));

        Assert.Equal(thrown.Message, error.Message);
        Assert.Equal([typeof(ArgumentNullException), typeof(FormatException)], error.InnerExceptions.Select(inner => inner.GetType()));
    }

    [Fact]
    public async Task Other_types_and_callers_without_the_option_get_the_failure()
    {
        _scripts.Add(_ => throw new Xunit.Sdk.XunitException("Another library."));
        _scripts.Add(_ => throw new InvalidOperationException());

        await Assert.ThrowsAsync<GrainCallException>(() => _test.Probe("a").Plain(0));
        _test.OriginalExceptions = false;
        await Assert.ThrowsAsync<GrainCallException>(() => _test.Probe("a").Plain(1));
    }

    [Fact]
    public async Task A_canceled_call_throws_the_cancellation_of_its_token()
    {
        _scripts.Add(me => me.Delay(3000));
        using var cancellation = new CancellationTokenSource(TimeSpan.FromSeconds(1), _test.Time);

        var error = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _test.Probe("a").Cancelable(0, cancellation.Token));

        Assert.Equal(cancellation.Token, error.CancellationToken);
    }
}
