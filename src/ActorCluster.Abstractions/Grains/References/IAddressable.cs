namespace ActorCluster;

/// <summary>A grain, or a reference to one.</summary>
interface IAddressable
{
    string Kind { get; }

    string Identity { get; }

    /// <summary>The caller for references that are derived from this object.</summary>
    IGrainCaller Caller => TurnCaller.Instance;

    /// <exception cref="NotSupportedException">The object has no address.</exception>
    static IAddressable Of(object grain) => grain switch
    {
        null => throw new ArgumentNullException(nameof(grain)),
        IAddressable { Kind.Length: > 0 } address => address,
        IAddressable => throw new NotSupportedException("A grain has no identity in its constructor. Use it in OnActivateAsync or in a method."),
        _ => throw new NotSupportedException(
            $"{grain.GetType().Name} has no grain identity. If it is a mock, pass the key to the code under test, or use GrainTest."),
    };
}
