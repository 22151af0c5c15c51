namespace Programs.Features;

public interface IAuthor : IGrain
{
    Task Follow(List<IAuthor> followers);
    Task<int> Post(string text);
    Task<int> Receive(string text);
}

public sealed class AuthorState
{
    public List<IAuthor> Followers { get; set; } = [];
    public List<string> Timeline { get; set; } = [];
}

/// <summary>Stored references must be callable in the next process, and the timeline must stay current across the await.</summary>
[Reentrant]
public sealed class AuthorGrain : Grain<AuthorState>, IAuthor
{
    public Task Follow(List<IAuthor> followers) => Task.FromResult(State.Followers = followers);

    public async Task<int> Post(string text)
    {
        var timeline = State.Timeline;
        var lengths = await Task.WhenAll(State.Followers.Select(follower => follower.Receive(text)));
        timeline.Add(text);
        return lengths.Sum() + timeline.Count;
    }

    public Task<int> Receive(string text)
    {
        State.Timeline.Add(text);
        return Task.FromResult(State.Timeline.Count);
    }
}

sealed class ReentrantFollowers : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var author = run.Grain<IAuthor>();
        if (!run.IsRestarted) await author.Follow([.. run.Items.Take(run.Scale).Select(i => run.Grain<IAuthor>($"-{i}"))]);
        foreach (var n in run.CallNumbers) Assert.Equal(n * (run.Scale + 1), await author.Post("hello"));
    }
}
