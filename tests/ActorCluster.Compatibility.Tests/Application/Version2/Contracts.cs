using ActorCluster;
using Application;

// Version 1 has these interfaces in the namespace Banking.
namespace Payments.Accounts;

public interface IAccount : IGrain
{
    /// <summary>The second parameter is renamed, and keeps its wire name.</summary>
    Task<Receipt> Deposit(long id, [WireName("count")] int quantity);

    /// <summary>The second parameter is renamed without an attribute, so each version rejects the calls of the other.</summary>
    Task<Receipt> Adjust(long id, int quantity);

    /// <summary>A method that version 1 does not have.</summary>
    Task<Receipt> Reward(long id, int count);

    /// <summary>A reminder with an added optional parameter.</summary>
    Task Confirm(long id, int count, int factor = 1);

    /// <summary>A reminder whose parameter is renamed without an attribute.</summary>
    Task Expire(long id, int quantity);

    [ReadOnly]
    Task<List<Effect>> ListEffects();
}

public interface ILedger : IGrain
{
    /// <summary>A send with an optional parameter added to several parameters.</summary>
    Task Record(long id, int count, int factor = 1);

    /// <summary>A send with an optional parameter added to a single parameter.</summary>
    Task Note(Effect effect, int factor = 1);

    /// <summary>A send whose parameter is renamed without an attribute.</summary>
    Task Correct(long id, int quantity);

    [ReadOnly]
    Task<List<Effect>> ListEffects();
}

/// <summary>A kind that version 1 does not have.</summary>
public interface IAudit : IGrain
{
    Task<Receipt> Audit(long id, int count);

    [ReadOnly]
    Task<List<Effect>> ListEffects();
}
