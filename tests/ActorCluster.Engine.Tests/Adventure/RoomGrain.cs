using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Adventure;

public sealed record RoomState
{
    public RoomInfo Info { get; set; } = new("nowhere", [], []);

    public Dictionary<string, Being> Beings { get; init; } = [];

    public List<Thing> Things { get; init; } = [];

    /// <summary>The taker of each thing, so that a retry after a lost response gets the same thing.</summary>
    public Dictionary<string, string> Taken { get; init; } = [];
}

public sealed class RoomGrain : Grain<RoomState>, IRoom
{
    public Task SetInfo(RoomInfo info)
    {
        State.Info = info;
        State.Things.AddRange(info.Things);
        return Task.CompletedTask;
    }

    public Task<string> Describe(string asking)
    {
        var text = State.Info.Description;
        if (State.Things.Count > 0) text += $" There is {string.Join(" and ", State.Things.Select(t => t.Name))}.";
        var others = State.Beings.Values.Where(b => b.Id != asking).Select(b => b.Name).Order(StringComparer.Ordinal).ToList();
        return Task.FromResult(others.Count > 0 ? $"{text} Beware: {string.Join(", ", others)}." : text);
    }

    public Task<string?> ExitTo(string direction) => Task.FromResult(State.Info.Exits.GetValueOrDefault(direction));

    public Task Enter(Being being)
    {
        State.Beings[being.Id] = being;
        return Task.CompletedTask;
    }

    public Task Leave(string id)
    {
        State.Beings.Remove(id);
        return Task.CompletedTask;
    }

    public new Task<Being?> Find(string name) => Task.FromResult(State.Beings.Values.FirstOrDefault(b => b.Name == name));

    public Task Drop(Thing thing)
    {
        State.Taken.Remove(thing.Name);
        State.Things.Add(thing);
        return Task.CompletedTask;
    }

    public Task<Thing?> Take(string name, string taker)
    {
        if (State.Taken.GetValueOrDefault(name) == taker) return Task.FromResult(State.Info.Things.FirstOrDefault(t => t.Name == name));
        var thing = State.Things.Find(t => t.Name == name);
        if (thing is not null && State.Things.Remove(thing)) State.Taken[name] = taker;
        return Task.FromResult(thing);
    }
}
