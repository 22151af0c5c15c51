namespace ActorCluster.Testing.Odometers;

/// <summary>A number that only rises, with one method for each path that a read can take.</summary>
public interface IOdometer : IGrain
{
    /// <summary>Adds one, and returns the sum.</summary>
    Task<int> Advance();

    /// <summary>Is a pure getter, so its reply can be kept.</summary>
    [ReadOnly]
    Task<int> Read();

    /// <summary>Is a pure getter that waits for the calls before it.</summary>
    Task<int> ReadInOrder();

    /// <summary>Is not a pure getter, so each call has a turn.</summary>
    [ReadOnly]
    Task<int> ReadInTurn();

    /// <summary>Reads another odometer with concurrent calls from this grain's node, and returns the lowest value.</summary>
    [ReadOnly]
    Task<int> ReadOther(string identity, int calls);
}
