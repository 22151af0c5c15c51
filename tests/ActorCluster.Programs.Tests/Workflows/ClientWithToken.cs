namespace Programs.Workflows;

/// <summary>Caches its access token and counts its requests, as the client of a web service does.</summary>
public sealed class CrmClient
{
    readonly Dictionary<string, string> _tokens = [];
    int _requests;

    public async Task<int> PushAsync(int contact)
    {
        await Task.Yield();
        _tokens.TryAdd("contacts", $"token{++_requests}");
        return contact;
    }
}

[Workflow("crm-export")]
public sealed class CrmExport(Approvals approvals) : Workflow<int, int>
{
    [NonSerialized]
    readonly CrmClient _client = new();

    public override async Task<int> RunAsync(WorkflowContext flow, int contacts)
    {
        var pushed = 0;
        foreach (var contact in Enumerable.Range(0, contacts)) pushed += await flow.Step("push", _ => _client.PushAsync(contact));
        await flow.WaitForApproval(approvals);
        return pushed + await flow.Step("push", _ => _client.PushAsync(1));
    }
}

sealed class ClientWithToken : WorkflowProgram<CrmExport, int, int>
{
    protected override int Input(Run run) => run.Size;

    protected override void Check(Run run, int result) => Assert.Equal(run.Items.Sum() + 1, result);
}
