namespace ActorCluster.Workflows.Tests.Released;

/// <summary>The workflows of which release 0.7.0 has recorded running instances. Keep their variables.</summary>
static class RunningCode
{
    /// <summary>The history has the first two of four contacts.</summary>
    public static async Task<string> PushAsync(WorkflowContext flow, Func<int, Task<int>> push, bool isCorrected)
    {
        var (ids, returns) = (new List<int>(), false);
        foreach (var contact in Enumerable.Range(0, 4))
        {
            if (contact == 2) await flow.WaitForSignal<Approved>();
            returns = isCorrected && (returns || flow.Patched($"push-{contact}"));
            if (returns) ids.Add(await flow.Step("push", _ => push(contact)));
            else await flow.Step("push", async _ => ids.Add(await push(contact)));
        }

        return string.Join(' ', ids);
    }

    public static async Task<string> RefundAsync(WorkflowContext flow, Func<string, Task<string>> note)
    {
        await flow.Step("charge", _ => note("charge"));
        await Task.WhenAny(flow.WaitForSignal<Approved>());
        return await flow.Step("refund", _ => note("refund"));
    }

    /// <summary>Both outcomes have both changes, and the second step has run first.</summary>
    public static async Task<string> AddAsync(WorkflowContext flow, Func<Task> wait)
    {
        var amounts = new List<int>();
        await Task.WhenAll(Enumerable.Range(1, 2).Select(amount => flow.Step("add", _ =>
        {
            amounts.Add(amount);
            return wait();
        })));
        await flow.WaitForSignal<Approved>();
        return string.Join(' ', amounts);
    }

    /// <summary>The history lacks the change of the queue.</summary>
    public static async Task<string> ReplaceAsync(WorkflowContext flow)
    {
        Queue<int> lines = [];
        var alias = lines;
        lines = await flow.Step("add", _ =>
        {
            lines.Enqueue(1);
            return Task.FromResult(lines);
        });
        await flow.WaitForSignal<Approved>();
        return await flow.Step("count", _ => Task.FromResult($"{lines.Count} {alias.Count}"));
    }
}
