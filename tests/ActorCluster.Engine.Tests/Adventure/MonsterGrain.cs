using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Adventure;

public sealed record MonsterState
{
    public string Name { get; set; } = "";

    public string? Room { get; set; }
}

/// <summary>A monster that wanders from room to room. A reminder drives it, so it keeps wandering after its node fails.</summary>
public sealed class MonsterGrain : Grain<MonsterState>, IMonster
{
    static readonly string[] Directions = ["north", "south", "east", "west"];

    public Task Place(string name, string room)
    {
        State.Name = name;
        MoveTo(room);
        RemindEvery("wander", TimeSpan.FromMinutes(2), me => me.Monster(Identity).Wander());
        return Task.CompletedTask;
    }

    public Task<string> Kill(string room)
    {
        if (State.Room is null) return Task.FromResult($"{State.Name} is dead already.");
        if (State.Room != room) return Task.FromResult($"{State.Name} has fled.");
        CancelReminder("wander");
        MoveTo(null);
        return Task.FromResult($"{State.Name} is dead.");
    }

    public async Task Wander()
    {
        if (State.Room is not { } here) return;
        foreach (var direction in Directions)
        {
            if (await Grains.Room(here).ExitTo(direction) is not { } next) continue;
            MoveTo(next);
            return;
        }
    }

    void MoveTo(string? room)
    {
        if (State.Room is { } before) Send(to => to.Room(before).Leave($"monster {Identity}"));
        if (room is not null) Send(to => to.Room(room).Enter(new Being($"monster {Identity}", State.Name, IsMonster: true)));
        State.Room = room;
    }
}
