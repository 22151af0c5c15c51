namespace Market.Contracts;

[GrainException]
public sealed class OverdrawnException(int missing) : Exception($"The account lacks {missing}.")
{
    public int Missing { get; } = missing;
}

public sealed record Booking(string Account, long Number, int Cents);

public interface IAccount : IGrain
{
    Task Add(int cents);

    [ReadOnly]
    Task<int> Balance();
}

public interface ITeller : IGrain
{
    [Transaction]
    Task Transfer(string from, string to, int cents);
}
