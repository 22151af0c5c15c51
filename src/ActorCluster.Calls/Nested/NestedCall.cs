using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Calls;

/// <summary>One grain call of a handler.</summary>
/// <param name="run">The calls of its run.</param>
/// <param name="request">Its ID.</param>
/// <param name="content">The hash that equal requests share.</param>
/// <param name="occurrence">The number of earlier equal requests.</param>
/// <param name="writesBefore">How many calls of the run had ended with an effect when it was made.</param>
sealed class NestedCall(NestedCalls run, NestedRequest request, ulong content, uint occurrence, int writesBefore)
{
    HashSet<ulong>? _triedSlots;

    public NestedCalls Run => run;

    /// <summary>Gets or sets its ID. A callee in this process shares the object, so it is replaced and never changed.</summary>
    public NestedRequest Request { get; set; } = request;

    /// <summary>Gets the slot of its own position.</summary>
    public ulong FirstSlot { get; } = request.Slot;

    /// <summary>Gets the hash that all calls of the same method of the same grain share.</summary>
    public ulong Series { get; init; }

    /// <summary>Gets the number of earlier calls in its series.</summary>
    public uint Position { get; init; }

    /// <summary>Gets the batch that it is a part of, or null.</summary>
    public SharedPosition? Batch { get; init; }

    /// <summary>Gets whether its handler gets its reply, unlike that of a one-way call.</summary>
    public bool IsAwaited { get; init; }

    public bool IsRepeatable { get; init; }

    public bool IsAtMostOnce { get; init; }

    /// <summary>Gets or sets whether it is the write of a <see cref="DataRequest"/>, whose reply only its partition can store.</summary>
    public bool WritesData { get; set; }

    /// <summary>Gets or sets whether it is such a write, and changes more than its target.</summary>
    public bool WritesFurther { get; set; }

    /// <summary>Gets or sets whether its reply shows that neither it nor a call below it has had an effect.</summary>
    public bool WroteNothing { get; set; }

    public ulong Content => content;

    public uint Occurrence => occurrence;

    public int WritesBefore => writesBefore;

    /// <summary>Gets or sets the form in which <see cref="NestedRequest.Follows"/> lists it, or null if it is not listed.</summary>
    public ulong? Listing { get; set; }

    /// <summary>Gets or sets what its reply has reported, or null while it is in flight.</summary>
    public NestedReport? Report { get; set; }

    public Failure? Failure { get; set; }

    /// <summary>Gets whether another call of its run was in flight when it was made.</summary>
    public bool JoinsOthers { get; init; }

    /// <summary>Gets whether it is made between the calls of one of the <see cref="CallPairs"/>, so that it must have no new effect.</summary>
    public bool IsInsidePair { get; init; }

    /// <summary>Gets or sets its position among the calls that have ended with an effect, or null if it is not one of them.</summary>
    public int? WriteNumber { get; set; }

    /// <summary>Gets or sets how long it has waited for a full queue.</summary>
    public int WaitedMs { get; set; }

    uint ShortId => (uint)(Request.ParentLow ^ Request.Request);

    /// <summary>Returns whether an item of <see cref="NestedRequest.Follows"/> stands for this call, whatever its reply was.</summary>
    public bool IsListedAs(ulong listing) => (uint)listing == ShortId;

    /// <summary>Returns whether such an item stands for a success of this call.</summary>
    public bool HasSucceededAs(ulong listing) => IsListedAs(listing) && listing != ShortId;

    public ulong ListingWith(GrainReply reply) => reply.Failure is null ? (StableHash.Of(reply.Message.Span) << 32) | ShortId : ShortId;

    /// <summary>Gets or sets the turn that waits for its reply, or null.</summary>
    public ICallingTurn? Waiter { get; set; }

    public void AddTo(GrainCall call)
    {
        call.AwaitedMs = Waiter?.AwaitedMs ?? 0;
        call.Nested = Request;
        call.LateCalls = run.LateCalls;
    }

    /// <summary>Takes another slot, unless it has had that one before.</summary>
    public bool TryMoveTo(ulong slot)
    {
        if (!(_triedSlots ??= [FirstSlot]).Add(slot)) return false;
        Request = new NestedRequest(Request) { Slot = slot };
        return true;
    }

    public void End(GrainReply reply) => run.End(this, reply);
}
