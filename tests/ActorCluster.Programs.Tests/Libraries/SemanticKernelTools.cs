using Microsoft.SemanticKernel;
using Microsoft.SemanticKernel.ChatCompletion;

namespace Programs.Libraries;

[Workflow("planner")]
public sealed class Planner(Approvals approvals) : Workflow<int, string[]>
{
    public override async Task<string[]> RunAsync(WorkflowContext flow, int rounds)
    {
        var history = new ChatHistory("You plan trips.");
        for (var round = 0; round < rounds; round++)
        {
            history.Add(await flow.Step("model", _ => RespondAsync(history)));
            var call = FunctionCallContent.GetFunctionCalls(history[^1]).Single();
            history.Add(await flow.Step("tool", _ => InvokeAsync(call)));
        }

        await flow.WaitForApproval(approvals);
        return [.. history.SelectMany(message => message.Items).OfType<FunctionResultContent>().Select(tool => $"{tool.Result}")];
    }

    static Task<ChatMessageContent> RespondAsync(ChatHistory history)
    {
        var call = new FunctionCallContent("weather", "trips", $"call{history.Count}", new KernelArguments { ["city"] = "Oslo" });
        return Task.FromResult(new ChatMessageContent(AuthorRole.Assistant, [call], modelId: "scripted"));
    }

    static Task<ChatMessageContent> InvokeAsync(FunctionCallContent call) =>
        Task.FromResult(new FunctionResultContent(call, $"Rain in {call.Arguments!["city"]}").ToChatMessage());
}

sealed class SemanticKernelTools : WorkflowProgram<Planner, int, string[]>
{
    protected override int Input(Run run) => 3 * run.Scale;

    protected override void Check(Run run, string[] result) => Assert.Equal(Enumerable.Repeat("Rain in Oslo", Input(run)), result);
}
