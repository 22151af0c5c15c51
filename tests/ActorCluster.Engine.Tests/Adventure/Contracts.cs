namespace ActorCluster.Engine.Tests.Adventure;

// A text adventure modeled on the Orleans sample (docs/guides/from-orleans.md): rooms, wandering monsters, and players who type commands.

/// <summary>A room and its contents.</summary>
public interface IRoom : IGrain
{
    Task SetInfo(RoomInfo info);

    [ReadOnly]
    Task<string> Describe(string asking);

    [ReadOnly]
    Task<string?> ExitTo(string direction);

    /// <summary>Adds a player or a monster to the room.</summary>
    Task Enter(Being being);

    Task Leave(string id);

    [ReadOnly]
    Task<Being?> Find(string name);

    Task Drop(Thing thing);

    /// <summary>Takes a thing from the room. Only one taker gets it.</summary>
    Task<Thing?> Take(string name, string taker);
}

public interface IMonster : IGrain
{
    Task Place(string name, string room);

    Task<string> Kill(string room);

    Task Wander();
}

public interface IPlayer : IGrain
{
    Task Begin(string name, string room);

    Task<string> Play(string command);
}

public sealed record RoomInfo(string Description, Dictionary<string, string> Exits, Thing[] Things);

public sealed record Thing(string Name, bool IsWeapon = false);

public sealed record Being(string Id, string Name, bool IsMonster = false);
