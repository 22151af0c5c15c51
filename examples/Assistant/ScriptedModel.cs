using System.Globalization;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;

namespace Assistant;

/// <summary>Replaces a language model, so that the example needs no account. It knows only the messages that it receives.</summary>
sealed class ScriptedModel : IChatClient
{
    public async Task<ChatResponse> GetResponseAsync(
        IEnumerable<ChatMessage> messages, ChatOptions? options = null, CancellationToken cancellationToken = default)
    {
        // A real model responds asynchronously, on another thread.
        var content = await Task.Run(() => Respond([.. messages]), cancellationToken).ConfigureAwait(false);
        return new ChatResponse(new ChatMessage(ChatRole.Assistant, [content]));
    }

    public async IAsyncEnumerable<ChatResponseUpdate> GetStreamingResponseAsync(
        IEnumerable<ChatMessage> messages, ChatOptions? options = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var response = await GetResponseAsync(messages, options, cancellationToken);
        foreach (var update in response.ToChatResponseUpdates()) yield return update;
    }

    public object? GetService(Type serviceType, object? serviceKey = null) => null;

    public void Dispose()
    {
    }

    static AIContent Respond(List<ChatMessage> messages)
    {
        if (messages[^1].Contents is [FunctionResultContent tool]) return new TextContent($"{tool.Result}");

        var callId = $"call-{messages.Count}";
        var lastWord = messages[^1].Text.Split(' ')[^1];
        if (lastWord == "refunds") return new FunctionCallContent(callId, "ListRefunds");
        if (int.TryParse(lastWord, CultureInfo.InvariantCulture, out var order))
            return new FunctionCallContent(callId, "Refund", new Dictionary<string, object?> { ["order"] = order });

        return new TextContent($"Your first message was: {messages.First(message => message.Role == ChatRole.User).Text}");
    }
}
