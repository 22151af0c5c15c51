namespace Market.Contracts;

public interface ILocated : IGrain
{
    /// <summary>Returns the node that runs the grain, and the number of calls that the grain has stored.</summary>
    Task<(string Node, int Calls)> Locate();
}
