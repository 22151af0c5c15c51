using Microsoft.Extensions.AI;

namespace Programs.Features;

public interface ISupportChat : IGrain
{
    [Reentrant] Task Respond(int words);
    [Transaction] Task<int> Escalate(ISupportChat expert);
    Task<int> Receive(ChatMessage message);
}

public sealed class SupportChatState
{
    public ChatMessage? Draft { get; set; }
}

/// <summary>Changes a library's object in place across reentrant awaits, and then moves it to a collection in a transaction.</summary>
public sealed class SupportChatGrain : Grain<SupportChatState>, ISupportChat
{
    DurableList<ChatMessage> Transcript => GetList<ChatMessage>("transcript");

    public async Task Respond(int words)
    {
        var content = new TextContent("");
        State.Draft = new ChatMessage(ChatRole.Assistant, [content]);
        for (var word = 0; word < words; word++)
        {
            await Task.Yield();
            content.Text += "a ";
        }
    }

    public async Task<int> Escalate(ISupportChat expert)
    {
        var length = await expert.Receive(State.Draft!);
        State.Draft = null;
        return length;
    }

    public Task<int> Receive(ChatMessage message)
    {
        Transcript.Add(message);
        return Task.FromResult(Transcript.Sum(stored => stored.Text.Length));
    }
}

sealed class StreamedReply : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var chat = run.Grain<ISupportChat>();
        foreach (var n in run.CallNumbers)
        {
            await chat.Respond(run.Scale);
            Assert.Equal(2 * n * run.Scale, await chat.Escalate(run.Grain<ISupportChat>("-expert")));
        }
    }
}
