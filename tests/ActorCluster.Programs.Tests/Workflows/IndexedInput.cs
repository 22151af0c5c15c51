namespace Programs.Workflows;

[Workflow("verification")]
public sealed class Verification(Approvals approvals) : Workflow<Mailing, int>
{
    public override async Task<int> RunAsync(WorkflowContext flow, Mailing mailing)
    {
        var valid = 0;
        foreach (var page in Enumerable.Range(0, mailing.Recipients.Count / 10)) valid += await flow.Step("verify", _ => VerifyAsync(mailing, page));
        await flow.WaitForApproval(approvals);
        return valid;
    }

    static Task<int> VerifyAsync(Mailing mailing, int page) =>
        Task.FromResult(mailing.Recipients.Skip(10 * page).Take(10).Count(recipient => recipient.Address.Contains('@')));
}

/// <summary>Each step receives the whole input, and reads one page of it.</summary>
sealed class IndexedInput : WorkflowProgram<Verification, Mailing, int>
{
    protected override Mailing Input(Run run) => new()
    {
        Subject = "News",
        Recipients = [.. Enumerable.Range(0, 10 * run.Size).Select(i => new Recipient { Address = $"reader{i}@example.com" })],
    };

    protected override void Check(Run run, int result) => Assert.Equal(10 * run.Size, result);
}
