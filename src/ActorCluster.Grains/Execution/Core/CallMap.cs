using ActorCluster.Grains.Actors;

namespace ActorCluster.Grains;

/// <summary>
/// Finds the calls of an activation by a key. Most activations have at most one call at a time, so the map allocates a dictionary only for the
/// second, and drops it with the last. Its field must not be read-only.
/// </summary>
/// <typeparam name="TKey">The type of the key.</typeparam>
/// <typeparam name="TIndex">Provides the key of a call, which must not change while the call is in the map.</typeparam>
struct CallMap<TKey, TIndex> where TKey : struct, IEquatable<TKey> where TIndex : struct, ICallIndex<TKey>
{
    /// <summary>Null, the only call, or a dictionary. One field keeps an idle activation small.</summary>
    object? _calls;

    public readonly int Count => _calls is null ? 0 : Many?.Count ?? 1;

    public readonly IEnumerable<Invocation> Calls => _calls is Invocation only ? [only] : Many?.Values ?? Enumerable.Empty<Invocation>();

    readonly Dictionary<TKey, Invocation>? Many => _calls as Dictionary<TKey, Invocation>;

    public readonly Invocation? Find(TKey key) =>
        _calls is Invocation only && TIndex.KeyOf(only).Equals(key) ? only : Many?.GetValueOrDefault(key);

    /// <summary>Adds a call, which replaces any other call with its key.</summary>
    public void Set(Invocation call)
    {
        if (_calls is null || _calls == call)
        {
            _calls = call;
            return;
        }

        if (_calls is Invocation only) _calls = new Dictionary<TKey, Invocation> { [TIndex.KeyOf(only)] = only };
        Many![TIndex.KeyOf(call)] = call;
    }

    /// <summary>Removes a call, unless another one has replaced it.</summary>
    public void Remove(Invocation call)
    {
        if (_calls == call || (Many is { } many && Find(TIndex.KeyOf(call)) == call && many.Remove(TIndex.KeyOf(call)) && many.Count == 0))
            _calls = null;
    }
}

/// <summary>Provides the key of a call in a <see cref="CallMap{TKey, TIndex}"/>.</summary>
interface ICallIndex<out TKey>
{
    static abstract TKey KeyOf(Invocation call);
}
