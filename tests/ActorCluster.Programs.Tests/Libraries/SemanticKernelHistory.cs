using Microsoft.SemanticKernel.ChatCompletion;

namespace Programs.Libraries;

public interface ITutor : IGrain
{
    Task<int> Ask(string[] questions);
    [ReadOnly] Task<ChatHistory> Transcript();
}

public sealed class TutorState
{
    public ChatHistory History { get; set; } = new("You are a tutor.");
}

public sealed class TutorGrain : Grain<TutorState>, ITutor
{
    public Task<int> Ask(string[] questions)
    {
        foreach (var question in questions) State.History.AddUserMessage(question);
        return Task.FromResult(State.History.Count);
    }

    public Task<ChatHistory> Transcript() => Task.FromResult(State.History);
}

sealed class SemanticKernelHistory : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var tutor = run.Grain<ITutor>();
        if (!run.IsRestarted) await tutor.Ask([.. run.Items.Select(i => $"Question {i}")]);
        foreach (var n in run.CallNumbers) Assert.Equal(1 + run.Size + n, await tutor.Ask(["Why?"]));

        var history = await tutor.Transcript();
        Assert.Equal((AuthorRole.System, "You are a tutor."), (history[0].Role, history[0].Content));
        Assert.Equal((AuthorRole.User, "Question 0"), (history[1].Role, history[1].Content));
    }
}
