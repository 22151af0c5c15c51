namespace ActorCluster;

/// <summary>
/// Creates typed grain references. The first call activates the grain. Pass a kind if several classes implement the interface, or if the class is
/// registered under a kind of its own.
/// </summary>
public static class GrainReferences
{
    /// <summary>Returns a reference to the grain with an identity.</summary>
    public static T GetGrain<T>(this IGrainCaller caller, string key, string? kind = null) where T : IGrain =>
        caller is IMockableGrainCaller mock ? mock.GetGrain<T>(key, kind) : (T)ReferenceFactory.Of(typeof(T)).Create(caller, key, kind);

    /// <summary>Returns a reference to the grain with a <see cref="Guid"/> key.</summary>
    public static T GetGrain<T>(this IGrainCaller caller, Guid key, string? kind = null) where T : IGrainWithGuidKey =>
        caller is IMockableGrainCaller mock ? mock.GetGrain<T>(key, kind) : caller.GetGrain<T>(GrainKeys.ToIdentity(key), kind);

    /// <summary>Returns a reference to the grain with an integer key.</summary>
    public static T GetGrain<T>(this IGrainCaller caller, long key, string? kind = null) where T : IGrainWithIntegerKey =>
        caller is IMockableGrainCaller mock ? mock.GetGrain<T>(key, kind) : caller.GetGrain<T>(GrainKeys.ToIdentity(key), kind);

    /// <summary>Returns a reference to the grain with a <see cref="Guid"/> key and a key extension.</summary>
    public static T GetGrain<T>(this IGrainCaller caller, Guid key, string? keyExtension, string? kind = null) where T : IGrainWithGuidCompoundKey =>
        caller is IMockableGrainCaller mock
            ? mock.GetGrain<T>(key, keyExtension, kind)
            : caller.GetGrain<T>(GrainKeys.ToIdentity(key, keyExtension), kind);

    /// <summary>Returns a reference to the grain with an integer key and a key extension.</summary>
    public static T GetGrain<T>(this IGrainCaller caller, long key, string? keyExtension, string? kind = null)
        where T : IGrainWithIntegerCompoundKey =>
        caller is IMockableGrainCaller mock
            ? mock.GetGrain<T>(key, keyExtension, kind)
            : caller.GetGrain<T>(GrainKeys.ToIdentity(key, keyExtension), kind);

    /// <summary>Returns a reference to the same grain that uses this caller, as in <c>Send(to => to.GetGrain(friend).Notify())</c>.</summary>
    public static T GetGrain<T>(this IGrainCaller caller, T grain) where T : IGrain
    {
        var address = IAddressable.Of(grain);
        return caller.GetGrain<T>(address.Identity, address.Kind);
    }

    /// <summary>Returns a reference to a grain through any interface of its class, as in <c>this.AsReference&lt;IFollower&gt;()</c>.</summary>
    public static T AsReference<T>(this IGrainOrReference grain) where T : IGrain
    {
        var address = IAddressable.Of(grain);
        // The kind of another interface reaches only that interface's methods.
        return address.Caller.GetGrain<T>(address.Identity, grain is T ? address.Kind : IKindResolver.HostedKindOf(address));
    }

    /// <summary>Returns a reference to the grain with an ID.</summary>
    public static T GetGrain<T>(this IGrainCaller caller, GrainId id) where T : IGrain => caller.GetGrain<T>(id.Identity, id.Kind);

    /// <summary>Returns the ID of a grain or a grain reference. It has the kind of the grain's class, whichever interface is used.</summary>
    public static GrainId GetGrainId(this IGrainOrReference grain)
    {
        var address = IAddressable.Of(grain);
        return new GrainId(IKindResolver.HostedKindOf(address), address.Identity);
    }

    // Compiled callers bind to the following overloads. IGrain derives from IGrainOrReference, so no call is ambiguous.

    /// <inheritdoc cref="AsReference{T}(IGrainOrReference)"/>
    public static T AsReference<T>(this IGrain grain) where T : IGrain => AsReference<T>((IGrainOrReference)grain);

    /// <inheritdoc cref="GetGrainId(IGrainOrReference)"/>
    public static GrainId GetGrainId(this IGrain grain) => GetGrainId((IGrainOrReference)grain);
}
