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

    /// <summary>Gets the form in which <see cref="NestedRequest.Follows"/> lists it.</summary>
    public uint ShortId => (uint)(request.ParentLow ^ request.Request);

    /// <summary>Gets or sets what its reply has reported, or null while it is in flight.</summary>
    public NestedReport? Report { get; set; }

    public bool HasFailed { get; set; }

    /// <summary>Gets or sets its position among the calls that have ended with an effect, or null if it is not one of them.</summary>
    public int? WriteNumber { get; set; }

    public void AddTo(GrainCall call) => call.Nested = request;

    public void End(GrainReply reply) => run.End(this, reply);
}
