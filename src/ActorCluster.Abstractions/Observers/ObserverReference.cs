using ActorCluster.Observers;

namespace ActorCluster;

/// <summary>The base class of generated observer references. Two references are equal if they refer to the same object.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class ObserverReference
{
    internal ObserverId Id { get; set; }

    internal ObserverMethod[] Methods => GetMethods();

    /// <summary>Returns the methods of the observer interface.</summary>
    protected abstract ObserverMethod[] GetMethods();

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is ObserverReference other && Id == other.Id;

    /// <inheritdoc/>
    public override int GetHashCode() => Id.GetHashCode();

    /// <inheritdoc/>
    public override string ToString() => Id.ToString();
}

/// <summary>Names the reference class that was generated for an observer interface.</summary>
/// <param name="contract">The observer interface, which can be a generic type definition.</param>
/// <param name="reference">The generated <see cref="ObserverReference"/> type.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
public sealed class ObserverInterfaceAttribute(Type contract, Type reference) : Attribute
{
    /// <summary>Describes an interface that code cannot name, because it is obsolete as an error.</summary>
    public ObserverInterfaceAttribute(Type reference) : this(GrainInterfaceAttribute.ContractOf(reference), reference)
    {
    }

    /// <summary>Gets the observer interface.</summary>
    public Type Contract { get; } = contract;

    /// <summary>Gets the generated class of its references.</summary>
    public Type Reference { get; } = reference;
}
