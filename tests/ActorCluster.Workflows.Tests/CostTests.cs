using ActorCluster.Workflows.Tests.Changes;

namespace ActorCluster.Workflows.Tests;

/// <summary>Compares the bytes that steps allocate with those of steps that capture nothing. A test node runs on the test's thread.</summary>
public sealed class CostTests(Xunit.Abstractions.ITestOutputHelper output) : WorkflowTest
{
    public enum Use { Nothing, Subject, Grows, Parallel }

    public static IEnumerable<object[]> Cases =>
        from use in Enum.GetValues<Use>().Skip(1) from size in (int[])[200, 2_000] select new object[] { use, size };

    [Theory]
    [MemberData(nameof(Cases))]
    [Trait(Suite.Name, Suite.Full)]
    public async Task A_step_does_not_pay_for_data_of_which_it_reads_only_a_scalar(Use use, int size)
    {
        Options.ReplaysAfterEveryOperation = false;
        await MeasureAsync(use, size: 20);

        var baseline = await MeasureAsync(Use.Nothing, size: 200);
        var bytes = await MeasureAsync(use, size);

        output.WriteLine($"{use}, {size} steps: {bytes} bytes each, and {baseline} without captures");
        Assert.InRange(bytes, 1_000, 1.3 * baseline);
    }

    [Fact]
    [Trait(Suite.Name, Suite.Full)]
    public Task Twenty_thousand_steps_have_the_same_budget() =>
        A_step_does_not_pay_for_data_of_which_it_reads_only_a_scalar(Use.Subject, 20_000);

    static async Task<string> SendAllAsync(WorkflowContext flow, Use use, int size)
    {
        var mails = Enumerable.Range(0, size).Select(row => new Mail { Row = row }).ToList();
        var mailing = new Mailing("News", mails, mails.ToDictionary(mail => $"{mail.Row}"), new byte[10 * size], []);
        foreach (var batch in mails.Chunk(use == Use.Parallel ? 20 : 1)) await Task.WhenAll(batch.Select(SendAsync));
        return "sent";

        async Task SendAsync(Mail mail)
        {
            if (use == Use.Nothing) await flow.Step("send", _ => Task.FromResult(4));
            else await flow.Step("send", _ => Task.FromResult(mailing.Subject.Length + mail.Row));
            if (use is Use.Grows or Use.Parallel) mailing.Sent.Add(mail);
        }
    }

    async Task<long> MeasureAsync(Use use, int size)
    {
        Code = (flow, _) => SendAllAsync(flow, use, size);
        var run = Test.Workflow<Scripted>($"{use} {size}");
        var before = GC.GetAllocatedBytesForCurrentThread();
        await run.StartAsync("");
        await run.GetResultAsync();
        return (GC.GetAllocatedBytesForCurrentThread() - before) / size;
    }

    sealed record Mailing(string Subject, List<Mail> Mails, Dictionary<string, Mail> ByAddress, byte[] Attachment, List<Mail> Sent);
}
