namespace ActorCluster;

/// <summary>The base class of generated references. Two references are equal if they have the same kind and identity.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class GrainReferenceBase(IGrainCaller caller, string identity, string kind) : IAddressable
{
    // These names must not collide with the methods of a grain interface.
    protected readonly IGrainCaller _caller = caller;
    protected readonly string _identity = identity, _kind = kind;

    string IAddressable.Kind => _kind;

    string IAddressable.Identity => _identity;

    IGrainCaller IAddressable.Caller => _caller;

    public override bool Equals(object? obj) => obj is GrainReferenceBase other && _kind == other._kind && _identity == other._identity;

    public override int GetHashCode() => HashCode.Combine(_kind, _identity);

    public override string ToString() => $"{_kind}/{_identity}";
}
