using ActorCluster;
using Application;

namespace Banking;

public interface IAccount : IGrain
{
    Task<Receipt> Deposit(long id, int count);

    Task<Receipt> Adjust(long id, int count);

    Task Confirm(long id, int count);

    Task Expire(long id, int count);

    [ReadOnly]
    Task<List<Effect>> ListEffects();
}

public interface ILedger : IGrain
{
    Task Record(long id, int count);

    Task Note(Effect effect);

    Task Correct(long id, int count);

    [ReadOnly]
    Task<List<Effect>> ListEffects();
}
