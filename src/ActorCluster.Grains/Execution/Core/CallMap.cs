namespace ActorCluster.Grains.Execution;

/// <summary>
/// Finds the calls of an activation by a key. Most activations have at most one call at a time, and few have many, so the map grows from a
/// field to a small array and then to a dictionary, which it drops with the last call.
/// Its field must not be read-only.
/// </summary>
/// <typeparam name="TKey">The type of the key.</typeparam>
/// <typeparam name="TIndex">Provides the key of a call, which must not change while the call is in the map.</typeparam>
struct CallMap<TKey, TIndex> where TKey : struct, IEquatable<TKey> where TIndex : struct, ICallIndex<TKey>
{
    const int FewCalls = 4;

    /// <summary>Null, the only call, an array with gaps, or a dictionary. One field keeps an idle activation small.</summary>
    object? _calls;

    public readonly int Count => _calls switch
    {
        null => 0,
        Invocation => 1,
        Dictionary<TKey, Invocation> many => many.Count,
        _ => CountFew(),
    };

    public readonly IEnumerable<Invocation> Calls => _calls switch
    {
        null => [],
        Invocation only => [only],
        Dictionary<TKey, Invocation> many => many.Values,
        _ => Few.OfType<Invocation>(),
    };

    readonly Invocation?[] Few => (Invocation?[])_calls!;

    public readonly Invocation? Find(TKey key) => _calls switch
    {
        null => null,
        Invocation only => TIndex.KeyOf(only).Equals(key) ? only : null,
        Dictionary<TKey, Invocation> many => many.GetValueOrDefault(key),
        _ => IndexOf(key) is >= 0 and var index ? Few[index] : null,
    };

    /// <summary>Adds a call, which replaces any other call with its key.</summary>
    public void Set(Invocation call)
    {
        if (_calls is null || _calls == call)
        {
            _calls = call;
            return;
        }

        var key = TIndex.KeyOf(call);
        if (_calls is Invocation only) _calls = new Invocation?[FewCalls] { only, null, null, null };
        if (_calls is Dictionary<TKey, Invocation> many) many[key] = call;
        else if (IndexOf(key) is >= 0 and var replaced) Few[replaced] = call;
        else if (Array.IndexOf(Few, null) is >= 0 and var gap) Few[gap] = call;
        else _calls = Calls.Append(call).ToDictionary(TIndex.KeyOf);
    }

    /// <summary>Removes a call, unless another one has replaced it.</summary>
    public void Remove(Invocation call)
    {
        if (_calls is null or Invocation)
        {
            if (_calls == call) _calls = null;
            return;
        }

        var key = TIndex.KeyOf(call);
        if (Find(key) != call) return;

        if (_calls is Dictionary<TKey, Invocation> many) many.Remove(key);
        else Few[IndexOf(key)] = null;
        if (Count == 0) _calls = null;
    }

    readonly int CountFew()
    {
        var count = 0;
        foreach (var call in Few)
        {
            if (call is not null) count++;
        }

        return count;
    }

    readonly int IndexOf(TKey key)
    {
        var few = Few;
        for (var i = 0; i < few.Length; i++)
        {
            if (few[i] is { } call && TIndex.KeyOf(call).Equals(key)) return i;
        }

        return -1;
    }
}

/// <summary>Provides the key of a call in a <see cref="CallMap{TKey, TIndex}"/>.</summary>
interface ICallIndex<out TKey>
{
    static abstract TKey KeyOf(Invocation call);
}
