namespace Programs.Caches;

public interface ILeaderboard : IGrain
{
    Task Submit(List<Score> scores);
    [ReadOnly] Task<Score> Best();
}

public sealed record Score(string Player, int Points);

public sealed class LeaderboardState
{
    public List<Score> Scores { get; set; } = [];
}

public sealed class LeaderboardGrain : Grain<LeaderboardState>, ILeaderboard
{
    List<Score>? _ranking;

    public Task Submit(List<Score> scores)
    {
        State.Scores.AddRange(scores);
        _ranking = null;
        return Task.CompletedTask;
    }

    public Task<Score> Best() => Task.FromResult((_ranking ??= [.. State.Scores.OrderByDescending(score => score.Points)])[0]);
}

sealed class CachedView : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var board = run.Grain<ILeaderboard>();
        if (!run.IsRestarted) await board.Submit([.. run.Items.Select(i => new Score($"player{i}", -i))]);
        foreach (var n in run.CallNumbers)
        {
            for (var read = 0; read < 3; read++) Assert.Equal(n - 1, (await board.Best()).Points);
            await board.Submit([new("ann", n)]);
        }
    }
}
