using ActorCluster.Serialization;

namespace ActorCluster.Grains;

/// <summary>Shows one of the <see cref="PureGetters"/> the object that other turns copy, so that it needs no copy and no comparison.</summary>
static class UncopiedState
{
    /// <summary>Such a method never awaits, so neither a filter nor any other code can see the object.</summary>
    [ThreadStatic]
    static object? _current;

    /// <summary>Gets the state while such a method runs on this thread, and otherwise null.</summary>
    public static object? Current => _current;

    /// <summary>Wraps the call of a pure getter whose reply has the default JSON options.</summary>
    /// <param name="call">Calls the getter.</param>
    /// <param name="isScalar">Whether its reply cannot be a part of the state.</param>
    public static Func<TInterface, TMessage, CancellationToken, Task<TReply>> For<TInterface, TMessage, TReply>(
        Func<TInterface, TMessage, CancellationToken, Task<TReply>> call, bool isScalar)
        where TInterface : class => (target, message, deadline) =>
    {
        if (target is not ReplicatedGrain grain || Peek(grain, isScalar) is not { } original) return call(target, message, deadline);

        // Tests and development give the getter a copy after all, so that a wrong proof fails there.
        var isVerified = grain.SearchLimit == SearchLimit.Complete;
        var state = _current = isVerified ? original.Plan.CopyRoot(original.Value) : original.Value;
        Task<TReply> reply;
        try
        {
            reply = call(target, message, deadline);
        }
        finally
        {
            _current = null;
        }

        if (isVerified && !original.Plan.SameRoot(state, original.Value, new WalkFindings())) throw WrongProof(grain);

        // The getter has no effects, so it can run again on the turn's own copy.
        return isScalar || IsWrittenWithoutUserCode(reply) ? reply : call(target, message, deadline);
    };

    static PlainOriginal? Peek(ReplicatedGrain grain, bool isScalar)
    {
        // A hot reload may have replaced the code of the proof, and a filter can change a reply.
        if (HotReload.Generation > 0 || (!isScalar && grain.Filters.Count > 0)) return null;
        return grain.RunningWork?.PeekState();
    }

    /// <summary>A computed property of the reply could change the object that it belongs to.</summary>
    static bool IsWrittenWithoutUserCode<TReply>(Task<TReply> reply) =>
        reply.IsCompletedSuccessfully
        && (reply.Result is not { } value || GrainJsonAttribute.SerializerOf(null).Catalog.Plans.IsPlainWithoutGetters(typeof(TReply), value));

    static InvalidOperationException WrongProof(ReplicatedGrain grain) => new(
        $"A method of {grain.GetType().Name} has changed the state, although the runtime had found that it only reads. Report this as a bug.");
}
