namespace Programs.Workflows;

public sealed class Mail
{
    public int Row { get; set; }
    public required string To { get; init; }
}

[Workflow("outbox")]
public sealed class Outbox(Approvals approvals) : Workflow<List<Mail>, string[]>
{
    public override async Task<string[]> RunAsync(WorkflowContext flow, List<Mail> mails)
    {
        foreach (var mail in mails) mail.Row = await flow.Step("save", _ => MailRepository.SaveAsync(new Mail { To = mail.To }));
        await flow.WaitForApproval(approvals);
        return await flow.Step("send", _ => Task.FromResult(mails.Select(mail => mail.To).ToArray()));
    }
}

static class MailRepository
{
    /// <summary>Sets the generated key on the entity, as Entity Framework Core does.</summary>
    public static Task<int> SaveAsync(Mail mail)
    {
        mail.Row = 17;
        return Task.FromResult(mail.Row);
    }
}

sealed class GeneratedKey : WorkflowProgram<Outbox, List<Mail>, string[]>
{
    protected override List<Mail> Input(Run run) => [.. run.Items.Select(i => new Mail { To = $"reader{i}" })];

    protected override void Check(Run run, string[] result) => Assert.Equal(run.Items.Select(i => $"reader{i}"), result);
}
