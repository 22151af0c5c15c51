namespace Market.Contracts;

public interface ICart : IGrain
{
    Task<int> Add(string sku, int count);

    [ReadOnly]
    Task<Dictionary<string, int>> Items();

    Task Clear();
}
