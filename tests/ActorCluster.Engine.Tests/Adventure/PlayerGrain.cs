using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Adventure;

public sealed record PlayerState
{
    public string Name { get; set; } = "";

    public string Room { get; set; } = "";

    public List<Thing> Things { get; init; } = [];
}

public sealed class PlayerGrain : Grain<PlayerState>, IPlayer
{
    public Task Begin(string name, string room)
    {
        State.Name = name;
        MoveTo(room);
        return Task.CompletedTask;
    }

    public Task<string> Play(string command) => command.Split(' ', 2) switch
    {
        ["look"] => Grains.Room(State.Room).Describe(Identity),
        ["north" or "south" or "east" or "west"] => GoAsync(command),
        ["go", var direction] => GoAsync(direction),
        ["take", var name] => TakeAsync(name),
        ["drop", var name] => Task.FromResult(Drop(name)),
        ["inv"] =>
            Task.FromResult(State.Things.Count == 0 ? "You carry nothing." : $"You carry {string.Join(", ", State.Things.Select(t => t.Name))}."),
        ["kill", var name] => KillAsync(name),
        _ => Task.FromResult("I don't understand."),
    };

    async Task<string> GoAsync(string direction)
    {
        if (await Grains.Room(State.Room).ExitTo(direction) is not { } next) return "You cannot go there.";
        MoveTo(next);
        return await Grains.Room(next).Describe(Identity);
    }

    async Task<string> TakeAsync(string name)
    {
        if (await Grains.Room(State.Room).Take(name, Identity) is not { } thing) return $"There is no {name}.";
        State.Things.Add(thing);
        return $"You have the {name}.";
    }

    string Drop(string name)
    {
        if (State.Things.Find(t => t.Name == name) is not { } thing) return $"You have no {name}.";
        State.Things.Remove(thing);
        Send(to => to.Room(State.Room).Drop(thing));
        return $"You dropped the {name}.";
    }

    async Task<string> KillAsync(string name)
    {
        if (await Grains.Room(State.Room).Find(name) is not { IsMonster: true } monster) return $"There is no {name} to kill.";
        if (!State.Things.Exists(t => t.IsWeapon)) return "With what? Your bare hands?";
        return await Grains.Monster(monster.Id["monster ".Length..]).Kill(State.Room);
    }

    void MoveTo(string room)
    {
        if (State.Room.Length > 0) Send(to => to.Room(State.Room).Leave(Identity));
        State.Room = room;
        Send(to => to.Room(room).Enter(new Being(Identity, State.Name)));
    }
}
