namespace ActorCluster;

/// <summary>The base class of generated references. References to one grain are equal, whichever interface they use.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class GrainReferenceBase(IGrainCaller caller, string identity, string kind) : IAddressable
{
    // These names must not collide with the methods of a grain interface.
    /// <summary>Makes the calls.</summary>
    protected readonly IGrainCaller _caller = caller;

    /// <summary>The grain's address.</summary>
    protected readonly string _identity = identity, _kind = kind;

    string IAddressable.Kind => _kind;

    string IAddressable.Identity => _identity;

    IGrainCaller IAddressable.Caller => _caller;

    /// <inheritdoc/>
    public override bool Equals(object? obj) =>
        obj is GrainReferenceBase other && _identity == other._identity && (_kind == other._kind || HasClassOf(other) || other.HasClassOf(this));

    /// <inheritdoc/>
    public override int GetHashCode() => StringComparer.Ordinal.GetHashCode(_identity);

    /// <inheritdoc/>
    public override string ToString() => $"{_kind}/{_identity}";

    /// <summary>An earlier release may have stored both references in one set or dictionary, and reading that must not drop either.</summary>
    bool HasClassOf(GrainReferenceBase other)
    {
        var kinds = IKindResolver.Of(_caller);
        return !Serialization.GraphSerializer.IsDecoding && kinds.HostedKindOf(_kind) == kinds.HostedKindOf(other._kind);
    }
}
