namespace Programs.Workflows;

public sealed class Recipient
{
    public required string Address { get; set; }
}

public sealed class Mailing
{
    public required string Subject { get; set; }
    public List<Recipient> Recipients { get; set; } = [];
}

[Workflow("campaign")]
public sealed class Campaign(Approvals approvals) : Workflow<Mailing, int>
{
    public override async Task<int> RunAsync(WorkflowContext flow, Mailing mailing)
    {
        var sent = 0;
        foreach (var recipient in mailing.Recipients) sent += await flow.Step("send", _ => SendAsync(recipient.Address, mailing.Subject));
        await flow.WaitForApproval(approvals);
        return sent;
    }

    static Task<int> SendAsync(string address, string subject) => Task.FromResult(address.Contains('@') && subject == "News" ? 1 : 0);
}

sealed class LargeInput : WorkflowProgram<Campaign, Mailing, int>
{
    protected override Mailing Input(Run run) => new()
    {
        Subject = "News",
        Recipients = [.. Enumerable.Range(0, 200 * run.Scale).Select(i => new Recipient { Address = $"reader{i}@example.com" })],
    };

    protected override void Check(Run run, int result) => Assert.Equal(200 * run.Scale, result);
}
