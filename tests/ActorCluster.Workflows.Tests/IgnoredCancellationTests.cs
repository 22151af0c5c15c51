namespace ActorCluster.Workflows.Tests;

public sealed class IgnoredCancellationTests : Changes.ChangeTest
{
    [Theory]
    [InlineData("send send send send", 1, true)]
    [InlineData("send send send send", 2, true)]
    [InlineData("a b c d", 2, true)]
    [InlineData("charge refund notify", 1, false)]
    public async Task Code_that_continues_is_reported_unless_it_may_be_a_compensation(string steps, int cancellations, bool isReported)
    {
        await StartAsync(() => new Continuing(async (flow, _) =>
        {
            foreach (var name in steps.Split(' '))
                await Task.WhenAny(flow.Step(name, step => Task.Delay(TimeSpan.FromMinutes(1), Test.Time, step.CancellationToken)));
            return "done";
        }));

        for (var sent = 0; sent < cancellations; sent++)
        {
            Test.Advance(TimeSpan.FromSeconds(10));
            await Run.CancelAsync();
        }

        Test.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(isReported, (await Run.GetInfoAsync()).Reason?.Contains("StaysCanceled", StringComparison.Ordinal) == true);
        Assert.Equal("done", await Run.GetResultAsync());
        Assert.Equal(isReported ? 1 : 0, Warnings.Count(line => line.Contains("StaysCanceled", StringComparison.Ordinal)));
    }

    [Workflow("main", StaysCanceled = false)]
    sealed class Continuing(Script script) : Scripted(script);
}
