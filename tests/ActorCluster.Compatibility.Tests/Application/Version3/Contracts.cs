using ActorCluster;
using Application;

namespace Banking;

public sealed record Announced(long Operation, int Count);

public interface IBranch : IGrain
{
    Task Book(Effect effect);

    [Transaction]
    Task Transfer(string other, long id, int count);

    /// <summary>Calls another branch, which calls back before it replies.</summary>
    Task Consult(string other, long id, int count);

    Task CallBack(string caller, long id, int count);

    Task Advise(long id, int count);

    Task Announce(long id, int count);

    /// <summary>Commits one segment before a call to another branch, and one after it.</summary>
    Task Interleave(string other, long id, int count);

    Task<int> Echo(int count);

    IAsyncEnumerable<int> Numbers(int from, int end);

    [ReadOnly]
    Task<List<Effect>> ListEffects();
}
