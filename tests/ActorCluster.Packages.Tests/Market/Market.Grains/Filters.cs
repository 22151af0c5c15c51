namespace Market.Grains;

public sealed class OnlyMembers : IIncomingGrainFilter
{
    public bool Covers(string kind) => kind == "club";

    public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) =>
        call.GetAttributes<MembersOnlyAttribute>().Any() && !call.Headers.ContainsKey("pass")
            ? throw new GrainRefusedException("A valid pass is required.")
            : next();
}

public sealed class ClubState
{
    public List<string> Calls { get; } = [];
}

public sealed class ClubGrain : Grain<ClubState>, IClub, IIncomingGrainFilter
{
    public Task<string> Enter(string name) => Task.FromResult($"{name} of {RequestContext.Get("tenant")} with the {Turn.Current!.Headers["pass"]}");

    public Task<string> Forward(string club) => Grains.Club(club).Enter("bob");

    public Task<string[]> Calls() => Task.FromResult(State.Calls.ToArray());

    public async Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
    {
        await next();
        if (call.Reply is string reply) State.Calls.Add($"{call.Method} by {call.Caller?.Kind ?? "a user"}: {reply[..3]}");
    }
}
