using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Tests;

public sealed class IgnoredCancellationTests : WorkflowTest
{
    [Theory]
    [InlineData("send send send send", 1, true)]
    [InlineData("send send send send", 2, true)]
    [InlineData("a b c d", 2, true)]
    [InlineData("charge refund notify", 1, false)]
    public async Task Code_that_continues_is_reported_unless_it_may_be_a_compensation(string steps, int cancellations, bool isReported)
    {
        using var log = new LogLines();
        Services = new ServiceCollection().AddLogging(logging => logging.AddProvider(log)).BuildServiceProvider();
        await StartAsync(async (flow, _) =>
        {
            foreach (var name in steps.Split(' ')) await Task.WhenAny(flow.Step(name, step => SleepAsync(60, step.CancellationToken)));
            return "done";
        });

        for (var sent = 0; sent < cancellations; sent++)
        {
            Advance(10);
            await Run.CancelAsync();
        }

        Advance(10);
        Assert.Equal(isReported, (await Run.GetInfoAsync()).Reason?.Contains("StaysCanceled", StringComparison.Ordinal) == true);
        Assert.Equal("done", await Run.GetResultAsync());
        Assert.Equal(isReported ? 1 : 0, log.Count(line => line.Contains("StaysCanceled", StringComparison.Ordinal)));
    }
}
