namespace Market.Contracts;

public interface IRetail : IGrain
{
    Task<int> Price();
}

public interface IWholesale : IGrain
{
    Task<int> Price();
}

public interface IDealer : IRetail, IWholesale
{
    new Task<int> Price();
}
