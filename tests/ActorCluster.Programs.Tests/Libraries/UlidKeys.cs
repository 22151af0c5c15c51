namespace Programs.Libraries;

public interface IPoll : IGrain
{
    Task Open(Ulid[] choices);
    Task<int> Vote(Ulid choice);
}

public sealed class PollState
{
    public Dictionary<Ulid, int> Votes { get; set; } = [];
}

public sealed class PollGrain : Grain<PollState>, IPoll
{
    public Task Open(Ulid[] choices) => Task.FromResult(State.Votes = choices.ToDictionary(choice => choice, _ => 0));

    public Task<int> Vote(Ulid choice) => Task.FromResult(++State.Votes[choice]);
}

sealed class UlidKeys : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var poll = run.Grain<IPoll>();
        if (!run.IsRestarted) await poll.Open([.. run.Items.Select(Choice)]);
        foreach (var n in run.CallNumbers) Assert.Equal(n, await poll.Vote(Choice(3)));
    }

    static Ulid Choice(int number) => Ulid.NewUlid(DateTimeOffset.UnixEpoch.AddDays(number), new byte[10]);
}
