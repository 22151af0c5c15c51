using Microsoft.Extensions.Options;

namespace Programs.Workflows;

public sealed class MailOptions
{
    public string From { get; set; } = "";
}

[Workflow("welcome")]
public sealed class Welcome(IOptions<MailOptions> options, Approvals approvals) : Workflow<int, List<string>>
{
    public override async Task<List<string>> RunAsync(WorkflowContext flow, int mails)
    {
        var from = options.Value.From;
        var senders = new List<string>();
        for (var i = 0; i < mails; i++) senders.Add(await flow.Step("mail", _ => Task.FromResult(from)));
        await flow.WaitForApproval(approvals);
        senders.Add(await flow.Step("mail", _ => Task.FromResult(from)));
        return senders;
    }
}

sealed class ChangedSetting : WorkflowProgram<Welcome, int, List<string>>
{
    public override void Configure(IServiceCollection services, bool isRestarted) =>
        services.AddWorkflow<Welcome>().Configure<MailOptions>(mail => mail.From = isRestarted ? "new@example.com" : "old@example.com");

    protected override int Input(Run run) => run.Size;

    protected override void Check(Run run, List<string> result) =>
        Assert.Equal(Enumerable.Repeat("old@example.com", run.Size).Append("new@example.com"), result);
}
