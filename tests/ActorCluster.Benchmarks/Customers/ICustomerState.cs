namespace ActorCluster.Benchmarks.Customers;

/// <summary>The operations of a customer's state. Both systems use the same state types, whose attributes are for Orleans.</summary>
public interface ICustomerState
{
    /// <summary>Gets the number of all purchases, including those that the list no longer holds.</summary>
    long PurchaseCount { get; }

    /// <summary>Gives a new customer an address, settings and a full list of purchases.</summary>
    void Fill(int number);

    /// <summary>Adds a purchase, removes the oldest one from a full list, and returns <see cref="PurchaseCount"/>.</summary>
    long Add(Order order, decimal price);

    /// <summary>Returns whether the state is complete and belongs to the given customer.</summary>
    bool IsProfileOf(int number);
}
