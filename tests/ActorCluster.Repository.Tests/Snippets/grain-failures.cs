// The context of the snippets in docs/guides/grain-failures.md. Each comment stands for the snippet that contains its text.
using System.Net.Http;
using ActorCluster;

/*[GrainException]*/

public interface IAccount : IGrain
{
    Task Withdraw(decimal amount, CancellationToken ct);
}

static class Caller
{
    static async Task WithdrawAsync(IGrainCaller grains, CancellationToken ct)
    {
        /*catch (OverdrawnException*/
        /*ErrorCode.Overloaded*/
    }
}

/*interface IReport*/

public sealed class OrderState
{
    public bool IsClosed { get; set; }

    public int Count { get; set; }
}

public interface IOrder : IGrain
{
    Task Pay(decimal amount, CancellationToken ct);

    [Reentrant]
    Task AddVisitors();
}

public sealed class OrderGrain : Grain<OrderState>, IOrder
{
    /*Task Pay*/

    /*Task AddVisitors*/

    static Task<int> FetchAsync() => Task.FromResult(1);
}

public sealed class CardState
{
    public string Pin { get; set; } = "";

    public int WrongPins { get; set; }
}

public interface ICard : IGrain
{
    Task Unlock(string pin);
}

public sealed class CardGrain : Grain<CardState>, ICard
{
    public async Task Unlock(string pin)
    {
        /*KeepChanges*/
    }
}

public interface IAuthor : IGrain
{
    Task Post(string text);

    Task Receive(string text) => Task.CompletedTask;
}

public sealed class AuthorState
{
    public List<string> Followers { get; set; } = [];

    public List<string> Timeline { get; set; } = [];

    public int Delivered { get; set; }
}

/*class AuthorGrain*/

/*class PriceListGrain*/

/*class StockGrain*/
