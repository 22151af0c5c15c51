using System.Reflection;
using ActorCluster.Engine.Tests.CallModes;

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
    public void A_recorded_lambda_causes_a_warning_only_if_it_awaits_a_result(bool awaits)
    {
        using var log = new ThreadLog();
        using var routing = Proto.EngineLog.To(log);
        Func<IProbe, Task> call = awaits ? ReadTwiceAsync : probe => probe.Balance();

        Run(() => Schedule(Trigger.Reminder, call));

        Assert.Equal(awaits, log.Warnings.Exists(warning => warning.Contains("code after that await never runs", StringComparison.Ordinal)));
    }

    static async Task ReadTwiceAsync(IProbe probe)
    {
        await probe.Balance();
        await probe.Balance();
    }
}
