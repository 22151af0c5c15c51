using System.Collections.Concurrent;

namespace ActorCluster.Serialization;

/// <summary>Caches what reflection has found out about each type, until the next hot reload. This class is thread-safe.</summary>
sealed class TypeCache<T>(Func<Type, T> create)
{
    /// <summary>Every turn looks types up, and a handle is the cheapest key. The entry's type keeps its handle from being reused.</summary>
    readonly ConcurrentDictionary<nint, Entry> _entries = new();

    public T Of(Type type)
    {
        var key = type.TypeHandle.Value;
        var generation = HotReload.Generation;
        if (_entries.TryGetValue(key, out var known) && known.Generation == generation) return known.Value;
        var value = create(type);
        _entries[key] = new Entry(type, generation, value);
        return value;
    }

    sealed record Entry(Type Type, int Generation, T Value);
}
