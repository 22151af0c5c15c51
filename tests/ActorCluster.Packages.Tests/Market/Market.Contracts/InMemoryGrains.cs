namespace Market.Contracts;

public interface IRecentPages : IGrain
{
    Task Visit(string page);

    [ReadOnly]
    Task<string[]> List();
}

public interface IHits : IGrain
{
    ValueTask<int> Hit();
}

public interface ITaxes : IGrain
{
    Task<(Money Gross, string Node)> AddTax(Money net);
}
