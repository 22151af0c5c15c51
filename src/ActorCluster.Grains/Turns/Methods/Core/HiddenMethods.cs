namespace ActorCluster.Grains.Turns;

/// <summary>The handlers of the methods that redeclarations hide in a grain class, which can implement each of them separately.</summary>
sealed class HiddenMethods
{
    readonly List<(MethodShape Visible, GrainHandler Handler)> _upcasts = [];
    readonly Dictionary<string, GrainHandler> _ofBases = new(StringComparer.Ordinal);

    /// <summary>The separate implementations, by the key that the reference of a base interface sends.</summary>
    public IReadOnlyDictionary<string, GrainHandler> OfBases => _ofBases;

    /// <summary>Each of these handlers has the key of its redeclaration.</summary>
    public IEnumerable<GrainHandler> All => _upcasts.Select(upcast => upcast.Handler).Concat(_ofBases.Values);

    /// <summary>
    /// Returns the handler for a call through a base interface. It has that interface's JSON options, but the key of the derived one, so it cannot
    /// evade a filter that compares names.
    /// </summary>
    public GrainHandler AddInherited(GrainHandler own, GrainHandler inherited)
    {
        var handler = Combine(own, inherited);
        if (AreSeparate(own, inherited)) _ofBases.TryAdd(inherited.Key, handler);
        return handler;
    }

    /// <summary>Adds the handler for a reference that is cast to a base interface.</summary>
    public void AddUpcast(GrainHandler visible, GrainHandler hidden) => _upcasts.Add((visible.Shape!, Combine(visible, hidden)));

    /// <summary>
    /// Returns the handler of the method that a base interface declares. If the caller has another version of the interfaces, it returns null
    /// rather than guess between several implementations.
    /// </summary>
    public GrainHandler? Find(GrainHandler visible, string declaring)
    {
        var all = _upcasts.Where(upcast => upcast.Visible == visible.Shape).Select(upcast => upcast.Handler).Append(visible).ToList();
        if (!all.Exists(handler => AreSeparate(handler, visible))) return visible;
        var named = all.FindAll(handler => UpcastNames.Of(handler.CalledInterface!) == declaring);
        if (named.Count == 0) named = all.FindAll(handler => UpcastNames.Resembles(declaring, handler.CalledInterface!));
        return named is [var first, ..] && !named.Exists(other => AreSeparate(other, first)) ? first : null;
    }

    static bool AreSeparate(GrainHandler one, GrainHandler other) => one.Implementation != other.Implementation;

    static GrainHandler Combine(GrainHandler own, GrainHandler other) => other with
    {
        Key = own.Key,
        IsReadOnly = AreSeparate(own, other) ? other.IsReadOnly : own.IsReadOnly,
        IsGetter = other.IsGetter && (AreSeparate(own, other) || own.IsGetter),
        Traits = AreSeparate(own, other) ? other.Traits.WithFallback(own.Traits) : own.Traits,
    };
}
