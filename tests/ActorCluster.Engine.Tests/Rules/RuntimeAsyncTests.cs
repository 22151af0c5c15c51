using System.Reflection;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>Code that the compiler translates differently with runtime async. <c>.ci/long</c> runs these tests in both forms.</summary>
public sealed class RuntimeAsyncTests : RuleTest
{
    [Fact]
    public void A_plain_await_of_a_semaphore_works_or_names_runtime_async()
    {
        using var semaphore = new SemaphoreSlim(1);
        Func<ProbeGrain, Task> guarded = async me =>
        {
            await semaphore.WaitAsync();
            await me.Delay(100);
            semaphore.Release();
        };

        var error = Record.Exception(() => Run(() => InParallel(2, _ => Probe("a").Interleaved(Script(guarded)))));

        var isRuntimeAsync = guarded.Method.MethodImplementationFlags.HasFlag(MethodImplAttributes.Async);
        if (isRuntimeAsync) Assert.Contains("With runtime async", error?.Message, StringComparison.Ordinal);
        else Assert.Null(error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_recorded_lambda_fails_only_if_it_awaits_a_result(bool awaits)
    {
        Func<IProbe, Task> call = awaits ? ReadTwiceAsync : probe => probe.Balance();

        var error = Record.Exception(() => Run(() => Schedule(Trigger.Reminder, call)));

        if (awaits) Assert.Contains("the code after that await would not run", error?.Message, StringComparison.Ordinal);
        else Assert.Null(error);
    }

    static async Task ReadTwiceAsync(IProbe probe)
    {
        await probe.Balance();
        await probe.Balance();
    }
}
