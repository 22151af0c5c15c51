using Microsoft.Extensions.AI;

namespace Programs.Libraries;

public interface IConversation : IGrain
{
    Task<int> Append(List<ChatMessage> messages);
    [ReadOnly] Task<List<ChatMessage>> First(int count);
}

public sealed class ConversationState
{
    public List<ChatMessage> Messages { get; set; } = [];
}

public sealed class ConversationGrain : Grain<ConversationState>, IConversation
{
    public Task<int> Append(List<ChatMessage> messages)
    {
        State.Messages.AddRange(messages);
        return Task.FromResult(State.Messages.Count);
    }

    public Task<List<ChatMessage>> First(int count) => Task.FromResult(State.Messages.Take(count).ToList());
}

public sealed record Forecast(string Sky, int Degrees);

sealed class AiConversation : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var chat = run.Grain<IConversation>();
        if (!run.IsRestarted) await chat.Append([.. run.Items.Take(run.Size / 4).SelectMany(Exchange)]);
        foreach (var n in run.CallNumbers) Assert.Equal(run.Size + n, await chat.Append([new ChatMessage(ChatRole.User, "hi")]));

        var messages = await chat.First(4);
        Assert.Equal([ChatRole.User, ChatRole.Assistant, ChatRole.Tool, ChatRole.Assistant], messages.Select(message => message.Role));
        Assert.Equal("Oslo", Assert.IsType<FunctionCallContent>(messages[1].Contents[0]).Arguments!["city"]!.ToString());
        Assert.Contains("cloudy", Assert.IsType<FunctionResultContent>(messages[2].Contents[0]).Result!.ToString());
        Assert.Equal("It is cloudy.", messages[3].Text);
    }

    static ChatMessage[] Exchange(int number) =>
    [
        new(ChatRole.User, "How is the weather?"),
        new(ChatRole.Assistant, [new FunctionCallContent($"call{number}", "weather", new Dictionary<string, object?> { ["city"] = "Oslo" })]),
        new(ChatRole.Tool, [new FunctionResultContent($"call{number}", new Forecast("cloudy", 4))]),
        new(ChatRole.Assistant, "It is cloudy."),
    ];
}
