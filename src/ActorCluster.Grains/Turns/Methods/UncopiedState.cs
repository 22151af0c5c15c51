using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>Shows one of the <see cref="PureGetters"/> an object that outlasts its turn, so that it needs no copy and no comparison.</summary>
static class UncopiedState
{
    static readonly GraphSerializer Replies = GrainJsonAttribute.ReplySerializerOf(null);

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
        var isVerified = grain.VerifiesGetters;
        var state = isVerified ? original.Take().Value : original.Shown;
        var image = isVerified && original.Plan is null ? new ObjectImage(state) : null;
        _current = state;
        Task<TReply> reply;
        try
        {
            reply = call(target, message, deadline);
        }
        finally
        {
            _current = null;
        }

        if (isVerified && HasChanged(state, original, image)) throw WrongProof(grain);

        // The getter has no effects, so it can run again on the turn's own copy.
        if (!isScalar && !IsWrittenWithoutUserCode(reply, original)) return call(target, message, deadline);

        // A field that is not stored can refer to an object that changes without a turn.
        grain.RunningWork!.HasPureReply = original.Plan is { DropsFields: false };
        return reply;
    };

    static SpareState? Peek(ReplicatedGrain grain, bool isScalar)
    {
        // A hot reload may have replaced the code of the proof, and a filter can change a reply.
        if (HotReload.Generation > 0 || (!isScalar && grain.Filters.Count > 0)) return null;
        return grain.RunningWork?.PeekState();
    }

    /// <summary>An image cannot compare arrays with several dimensions, which no pure getter can index either.</summary>
    static bool HasChanged(object? state, SpareState original, ObjectImage? image) => image is null
        ? !original.Plan!.SameRoot(state, original.Shown)
        : image.ChangedObjects().Any(changed => !changed.GetType().IsVariableBoundArray);

    /// <summary>A computed property of the reply could change the object that it belongs to.</summary>
    static bool IsWrittenWithoutUserCode<TReply>(Task<TReply> reply, SpareState state)
    {
        if (!reply.IsCompletedSuccessfully) return false;
        using var stored = WrittenObjects.Use(state.Written);
        return reply.Result is not { } value || Replies.Catalog.Plans.IsPlainWithoutGetters(typeof(TReply), value);
    }

    static InvalidOperationException WrongProof(ReplicatedGrain grain) => new(
        $"A method of {grain.GetType().Name} has changed the state, although the runtime had found that it only reads. Report this as a bug.");
}
