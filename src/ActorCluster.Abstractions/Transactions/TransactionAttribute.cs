namespace ActorCluster;

/// <summary>
/// Marks a grain method that runs in a transaction. Its own changes, all grain calls inside it and the table items that they use are atomic and
/// strictly serializable. After a conflict, the method runs again. The attribute can be on the interface or on the class.
/// </summary>
/// <param name="option">How the method relates to its caller's transaction.</param>
[AttributeUsage(AttributeTargets.Method)]
public sealed class TransactionAttribute(TransactionOption option = TransactionOption.CreateOrJoin) : Attribute
{
    /// <summary>Gets how the method relates to its caller's transaction.</summary>
    public TransactionOption Option => option;
}

/// <summary>Specifies how a method relates to its caller's transaction. A method without the attribute joins one if there is one.</summary>
public enum TransactionOption
{
    /// <summary>The method joins its caller's transaction, or starts one if there is none.</summary>
    CreateOrJoin,

    /// <summary>The method starts a transaction. A call from within a transaction fails.</summary>
    Create,

    /// <summary>The method joins its caller's transaction. A call from outside a transaction fails.</summary>
    Join,
}
