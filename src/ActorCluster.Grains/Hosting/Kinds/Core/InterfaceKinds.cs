using ActorCluster.Grains.Turns;

namespace ActorCluster.Grains.Hosting;

/// <summary>Redirects the calls that use one interface of a class to the kind under which that class is hosted.</summary>
/// <param name="Kind">The kind under which the class is hosted.</param>
/// <param name="Contracts">The interfaces whose methods are redirected.</param>
sealed record KindAlias(string Kind, IReadOnlyList<Type> Contracts)
{
    public bool Covers(MethodShape? method) => method?.Contract is { } contract && Contracts.Any(contract.IsAssignableFrom);
}

/// <summary>
/// Relates the kinds that grain interfaces name to the kinds that are hosted. A generated reference addresses the kind of its interface, but a
/// class with several interfaces has one kind, so that an identity has one activation and one state.
/// </summary>
sealed class InterfaceKinds
{
    readonly IReadOnlyList<KeyValuePair<string, Type>> _classes;
    readonly Dictionary<string, KindAlias> _aliases = new(StringComparer.Ordinal);
    readonly ILookup<string, (string Kind, Type Class, Type Contract)> _implementations;

    /// <param name="classes">The application's classes by kind.</param>
    public InterfaceKinds(IReadOnlyList<KeyValuePair<string, Type>> classes)
    {
        _classes = classes;
        _implementations = classes
            .SelectMany(c => GrainKindName.AllInterfacesOf(c.Value), (c, contract) => (c, contract))
            .ToLookup(found => found.contract.Kind, found => (found.c.Key, found.c.Value, found.contract.Contract), StringComparer.Ordinal);
        foreach (var (kind, type) in classes)
        {
            var contracts = GrainKindName.AllInterfacesOf(type).ToList();
            // A class that is registered under another kind than that of its only interface is called by that kind.
            if (GrainKindName.InterfacesOf(type).ToList() is [var only]) contracts.RemoveAll(c => c.Kind == only.Kind);
            foreach (var named in contracts.GroupBy(c => c.Kind, StringComparer.Ordinal).Where(named => IsOnlyServedBy(named.Key, kind)))
                _aliases[named.Key] = new KindAlias(kind, [.. named.Select(c => c.Contract)]);
        }
    }

    public KindAlias? AliasOf(string kind) => _aliases.GetValueOrDefault(kind);

    /// <summary>Describes which hosted classes implement the interface that names an unknown kind, or returns null if none does.</summary>
    public string? Explain(string kind)
    {
        if (_implementations[kind].ToList() is not [var first, ..] all) return null;
        var hosts = string.Join(" and ", all.Select(i => $"{i.Class} (kind '{i.Kind}')").Distinct(StringComparer.Ordinal));
        var isBase = !GrainKindName.InterfacesOf(first.Class).Any(i => i.Contract == first.Contract);
        return $"{first.Contract} is implemented by {hosts}. " + (isBase
            ? "It is a base interface; call the grain through the derived interface, or pass its kind."
            : $"Address the grain by that kind, as in kind: \"{first.Kind}\".");
    }

    bool IsOnlyServedBy(string interfaceKind, string kind) =>
        _classes.All(c => c.Key != interfaceKind) && _implementations[interfaceKind].All(i => i.Kind == kind);
}
