namespace Market.Contracts;

public sealed record Purchase(string Account, int Cents);

public interface IShopper : IGrain
{
    /// <summary>Starts the checkout with this identity.</summary>
    Task Buy(Purchase purchase);
}
