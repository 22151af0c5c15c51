using Microsoft.Extensions.AI;

namespace Programs.Libraries;

[Workflow("research")]
public sealed class Research(Approvals approvals) : Workflow<int, string>
{
    public override async Task<string> RunAsync(WorkflowContext flow, int rounds)
    {
        List<ChatMessage> messages = [new(ChatRole.User, [new TextContent("Describe this."), new DataContent(new byte[] { 1, 2, 3 }, "image/png")])];
        var tokens = 0L;
        for (var round = 0; round < rounds; round++)
        {
            var response = await flow.Step("model", _ => RespondAsync(messages));
            messages.AddMessages(response);
            tokens += response.Usage!.TotalTokenCount!.Value;
        }

        await flow.WaitForApproval(approvals);
        return $"{messages[^1].Text}, {tokens} tokens";
    }

    // Providers attach their own response object, which the library excludes from its JSON.
    static Task<ChatResponse> RespondAsync(List<ChatMessage> messages) => Task.FromResult(
        new ChatResponse(new ChatMessage(ChatRole.Assistant, $"Reply {messages.Count}") { RawRepresentation = new MemoryStream() })
        {
            FinishReason = ChatFinishReason.Stop,
            Usage = new() { TotalTokenCount = 7, AdditionalCounts = new() { ["cached"] = 2 } },
            AdditionalProperties = new() { ["fingerprint"] = "fp1", ["seed"] = 4 },
        });
}

sealed class AiAgentLoop : WorkflowProgram<Research, int, string>
{
    protected override int Input(Run run) => run.Size;

    protected override void Check(Run run, string result) => Assert.Equal($"Reply {run.Size}, {7 * run.Size} tokens", result);
}
