namespace Market.Contracts;

public interface ICollector : IGrain
{
    Task<int> Collect(int carts);
}
