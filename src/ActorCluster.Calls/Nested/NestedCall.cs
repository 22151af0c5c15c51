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
    public NestedRequest Request => request;

    public ulong Content => content;

    public uint Occurrence => occurrence;

    public int WritesBefore => writesBefore;

    /// <summary>Gets or sets the form in which <see cref="NestedRequest.Follows"/> lists it, or null if it is not listed.</summary>
    public ulong? Listing { get; set; }

    /// <summary>Gets or sets what its reply has reported, or null while it is in flight.</summary>
    public NestedReport? Report { get; set; }

    public bool HasFailed { get; set; }

    /// <summary>Gets or sets its position among the calls that have ended with an effect, or null if it is not one of them.</summary>
    public int? WriteNumber { get; set; }

    uint ShortId => (uint)(request.ParentLow ^ request.Request);

    /// <summary>Returns whether an item of <see cref="NestedRequest.Follows"/> stands for this call, whatever its reply was.</summary>
    public bool IsListedAs(ulong listing) => (uint)listing == ShortId;

    public ulong ListingWith(GrainReply reply) => reply.Failure is null ? (StableHash.Of(reply.Message.Span) << 32) | ShortId : ShortId;

    public void AddTo(GrainCall call) => call.Nested = request;

    public void End(GrainReply reply) => run.End(this, reply);
}
