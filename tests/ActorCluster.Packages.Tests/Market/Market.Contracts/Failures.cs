namespace Market.Contracts;

[GrainException]
public class LockedException(string message) : Exception(message);

public sealed class WrongPinException(int attempts) : LockedException($"Attempt {attempts} has failed.")
{
    public int Attempts { get; } = attempts;
}

public interface ISafe : IGrain
{
    Task Open(int pin);

    Task OpenOther(string safe, int pin);

    Task Break(int force);

    [GrainTimeout(120)]
    Task Hang(CancellationToken ct);

    [ReadOnly]
    Task<int> Attempts();
}
