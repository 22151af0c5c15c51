using System.Text.Json.Serialization;

namespace Programs.Caches;

public interface ILeague : IGrain
{
    Task Enter(List<Team> teams);
    Task Win(string team);
    [ReadOnly] Task<int> Points(string team);
}

public sealed class Team
{
    public required string Name { get; init; }
    public int Points { get; set; }
}

public sealed class LeagueState
{
    [JsonIgnore] Dictionary<string, Team>? _byName;

    public List<Team> Teams { get; set; } = [];

    public Team Find(string name) => (_byName ??= Teams.ToDictionary(team => team.Name))[name];
}

public sealed class LeagueGrain : Grain<LeagueState>, ILeague
{
    public Task Enter(List<Team> teams) => Task.FromResult(State.Teams = teams);

    public Task Win(string team) => Task.FromResult(State.Find(team).Points += 3);

    public Task<int> Points(string team) => Task.FromResult(State.Find(team).Points);
}

sealed class IgnoredIndex : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var league = run.Grain<ILeague>();
        if (!run.IsRestarted) await league.Enter([.. run.Items.Select(i => new Team { Name = $"team{i}" })]);
        foreach (var n in run.CallNumbers)
        {
            await league.Win("team3");
            Assert.Equal(3 * n, await league.Points("team3"));
        }
    }
}
