using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Adventure;

public sealed class AdventureTests : IDisposable
{
    readonly GrainTest _game = GrainTest.Of<PlayerGrain>("ann").Add<RoomGrain>().Add<MonsterGrain>();

    public void Dispose() => _game.Dispose();

    [Fact]
    public async Task Ann_finds_a_sword_and_a_monster()
    {
        await _game.Room("cave").SetInfo(new("A moist cave.", new() { ["north"] = "forest" }, []));
        await _game.Room("forest").SetInfo(new("A dark forest.", new() { ["south"] = "cave" }, [new Thing("sword", IsWeapon: true)]));
        await _game.Monster("1").Place("Grue", "cave");
        await _game.Player("ann").Begin("Ann", "cave");
        _game.Deliver();

        Assert.Equal("A moist cave. Beware: Grue.", await PlayAsync("look"));
        Assert.Equal("With what? Your bare hands?", await PlayAsync("kill Grue"));
        Assert.Equal("A dark forest. There is sword.", await PlayAsync("north"));
        Assert.Equal("You have the sword.", await PlayAsync("take sword"));
        Assert.Equal("There is no Grue to kill.", await PlayAsync("kill Grue"));

        _game.Restart();
        _game.Advance(TimeSpan.FromMinutes(2)); // the monster wanders
        _game.Deliver();
        Assert.Equal("A dark forest. Beware: Grue.", await PlayAsync("look"));
        Assert.Equal("Grue is dead.", await PlayAsync("kill Grue"));
        Assert.Equal("You dropped the sword.", await PlayAsync("drop sword"));
        Assert.Equal("A dark forest. There is sword.", await PlayAsync("look"));
        Assert.Equal("You cannot go there.", await PlayAsync("go west"));
    }

    async Task<string> PlayAsync(string command)
    {
        var answer = await _game.Player("ann").Play(command);
        _game.Deliver();
        return answer;
    }
}
