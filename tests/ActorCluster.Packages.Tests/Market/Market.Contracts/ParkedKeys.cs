namespace Market.Contracts;

public sealed record Reading(int Value);

public interface IMeter : IGrain
{
    Task AllowNegative();

    /// <summary>Returns the values that the grain has handled, each with the generation of its event.</summary>
    [ReadOnly]
    Task<(int Value, uint Generation)[]> Seen();
}
