using ActorCluster;
using ActorCluster.Grains;
using Microsoft.Extensions.AI;

namespace Assistant;

public interface IConversation : IGrain
{
    Task<Reply> Say(string text, CancellationToken ct = default);
    Task<Reply> Decide(bool isApproved, CancellationToken ct = default);
    [ReadOnly] Task<Reply> LastReply();
}

/// <summary>The model's text, and the tool calls that wait for the user's approval.</summary>
public sealed record Reply(string Text, FunctionCallContent[] Pending);

public sealed class ConversationState
{
    public List<ChatMessage> Messages { get; } = [new(ChatRole.System, "You handle refunds for a shop."), new(ChatRole.Assistant, "How can I help?")];
    public List<int> RefundedOrders { get; } = [];
}

public sealed class ConversationGrain(IChatClient model) : Grain<ConversationState>, IConversation
{
    IEnumerable<ToolApprovalRequestContent> Requests => State.Messages[^1].Contents.OfType<ToolApprovalRequestContent>();

    public Task<Reply> Say(string text, CancellationToken ct)
    {
        if (Requests.Any()) throw new GrainRefusedException("A tool call is waiting. Approve or reject it first.");
        return RespondAsync(new ChatMessage(ChatRole.User, text), ct);
    }

    public Task<Reply> Decide(bool isApproved, CancellationToken ct)
    {
        if (!Requests.Any()) throw new GrainRefusedException("No tool call is waiting for an approval.");
        return RespondAsync(new ChatMessage(ChatRole.User, [.. Requests.Select(request => request.CreateResponse(isApproved))]), ct);
    }

    public Task<Reply> LastReply() =>
        Task.FromResult(new Reply(State.Messages[^1].Text, [.. Requests.Select(request => (FunctionCallContent)request.ToolCall)]));

    // The user's message, the tools' changes and the model's response commit together, or not at all.
    async Task<Reply> RespondAsync(ChatMessage message, CancellationToken ct)
    {
        AITool[] tools = [AIFunctionFactory.Create(ListRefunds), new ApprovalRequiredAIFunction(AIFunctionFactory.Create(Refund))];
        State.Messages.Add(message);
        State.Messages.AddMessages(await model.GetResponseAsync(State.Messages, new() { Tools = tools }, ct));
        return await LastReply();
    }

    string ListRefunds() => $"Refunded orders: {string.Join(", ", State.RefundedOrders)}";

    string Refund(int order)
    {
        if (State.RefundedOrders.Contains(order)) return $"Order {order} was already refunded.";
        State.RefundedOrders.Add(order);
        return $"Order {order} is refunded.";
    }
}
