namespace Market.Contracts;

public interface ISession : IGrain
{
    /// <summary>Returns the number of activations, and the number of calls that this activation's scoped service has seen.</summary>
    Task<(int Activations, int Calls)> Touch();

    Task Leave();
}
