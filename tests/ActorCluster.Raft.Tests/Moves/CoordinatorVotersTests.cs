using Xunit.Abstractions;

namespace ActorCluster.Raft.Tests.Moves;

/// <summary>
/// Tests that the coordinator group survives the loss of its leader at any step of a voter change. The change runs once to count its steps, and then
/// once per step, with the leader killed right after that step.
/// </summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class CoordinatorVotersTests(ITestOutputHelper output)
{
    /// <summary>Whether to try every step with every kind of failure. By default, every third step is tried with one kind, in rotation.</summary>
    static readonly bool All = Sweep.IsLarge;

    static readonly Dictionary<string, (int Founders, int Voters, Action<CoordinatorWorld>[] Changes)> Scenarios = new()
    {
        ["one voter becomes three, then five"] = (1, 5, [w => w.Join(2, 3), w => w.Join(4, 5)]),
        ["a voter leaves"] = (4, 3, [w => w.Leave(3)]),
        ["the leader leaves"] = (4, 3, [w => w.Leave(w.LeaderUid)]),
        ["a voter leaves, and nobody can replace it"] = (3, 2, [w => w.Leave(w.LeaderUid == 3 ? 2ul : 3)]),
        ["a voter is lost and removed"] = (4, 3, [w => w.Lose(w.LeaderUid == 3 ? 2ul : 3)]),
        ["two voters are lost and removed"] = (7, 5, [w => { w.Lose(w.LeaderUid == 3 ? 2ul : 3); w.Lose(w.LeaderUid == 4 ? 5ul : 4); }]),
    };

    public static TheoryData<string> Names => [.. Scenarios.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void The_leader_crashes_after_any_step_and_another_completes_the_change(string name)
    {
        var (founders, voters, changes) = Scenarios[name];
        var calm = new CoordinatorWorld(founders);
        var begin = calm.Steps;
        Go(calm, changes);
        var kills = new SortedDictionary<string, (int All, int ForGood)>(StringComparer.Ordinal);
        for (var step = begin + 1; step <= calm.Steps; step += All ? 1 : 3)
        {
            foreach (var death in Enum.GetValues<Death>().Where(d => All || (int)d == step % 4))
            {
                var world = new CoordinatorWorld(founders) { KillAfter = step, Death = death, DeliverLastWords = step % 2 == 0 };
                Go(world, changes);
                if (!world.IsKilledForGood) Assert.Equal(voters, world.Voters.Count);
                var (all, forGood) = kills.GetValueOrDefault(world.KilledWhen!);
                kills[world.KilledWhen!] = (all + 1, forGood + (world.IsKilledForGood ? 1 : 0));
            }
        }

        foreach (var (when, (all, forGood)) in kills) output.WriteLine($"{all} kills, {forGood} permanent: {when}");
        Assert.True(kills.Count >= 5, $"the leader was killed only when {string.Join(", or ", kills.Keys)}");
    }

    static void Go(CoordinatorWorld world, Action<CoordinatorWorld>[] changes)
    {
        var killAfter = world.KillAfter;
        try
        {
            foreach (var change in changes)
            {
                change(world);
                world.RunToRest();
            }

            world.CheckNothingIsLost();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new InvalidOperationException($"killed after step {killAfter}: {e.Message}\n{world.Story}", e);
        }
    }
}
