namespace ActorCluster;

/// <summary>
/// Creates typed grain references. The first call activates the grain. Pass a kind if several classes implement the interface, or if the class is
/// registered under a kind of its own.
/// </summary>
public static class GrainReferences
{
    /// <summary>Returns a reference to the grain with an identity.</summary>
    public static T GetGrain<T>(this IGrainCaller caller, string key, string? kind = null) where T : IGrain =>
        (T)ReferenceFactory.Of(typeof(T)).Create(caller, key, kind);

    /// <summary>Returns a reference to the grain with a <see cref="Guid"/> key.</summary>
    public static T GetGrain<T>(this IGrainCaller caller, Guid key, string? kind = null) where T : IGrainWithGuidKey =>
        caller.GetGrain<T>(GrainKeys.ToIdentity(key), kind);

    /// <summary>Returns a reference to the grain with an integer key.</summary>
    public static T GetGrain<T>(this IGrainCaller caller, long key, string? kind = null) where T : IGrainWithIntegerKey =>
        caller.GetGrain<T>(GrainKeys.ToIdentity(key), kind);

    /// <summary>Returns a reference to the grain with a <see cref="Guid"/> key and a key extension.</summary>
    public static T GetGrain<T>(this IGrainCaller caller, Guid key, string? keyExtension, string? kind = null) where T : IGrainWithGuidCompoundKey =>
        caller.GetGrain<T>(GrainKeys.ToIdentity(key, keyExtension), kind);

    /// <summary>Returns a reference to the grain with an integer key and a key extension.</summary>
    public static T GetGrain<T>(this IGrainCaller caller, long key, string? keyExtension, string? kind = null)
        where T : IGrainWithIntegerCompoundKey => caller.GetGrain<T>(GrainKeys.ToIdentity(key, keyExtension), kind);

    /// <summary>Returns a reference to the same grain that uses this caller, as in <c>Send(to => to.GetGrain(friend).Notify())</c>.</summary>
    public static T GetGrain<T>(this IGrainCaller caller, T grain) where T : IGrain
    {
        var address = IAddressable.Of(grain);
        return caller.GetGrain<T>(address.Identity, address.Kind);
    }

    /// <summary>Returns a reference to a grain through any interface of its class, as in <c>this.AsReference&lt;IFollower&gt;()</c>.</summary>
    public static T AsReference<T>(this IGrain grain) where T : IGrain
    {
        var address = IAddressable.Of(grain);
        return address.Caller.GetGrain<T>(address.Identity, address.Kind);
    }
}
