using ActorCluster.Protocol;
using Google.Protobuf;

namespace ActorCluster.Membership;

/// <summary>The result of applying a coordinator command, returned to its proposer.</summary>
/// <param name="Error">None, or the reason that the command was rejected, in which case nothing changed.</param>
/// <param name="Message">A human-readable explanation of a rejection.</param>
/// <param name="View">The view number after the command.</param>
/// <param name="Changed">Whether the command advanced the view number.</param>
/// <param name="Reply">The reply from the part that the command was addressed to.</param>
/// <param name="Refusal">The event that records a rejection.</param>
sealed record CoordinatorResult(
    ErrorCode Error, string Message, ulong View, bool Changed, IMessage? Reply = null, MembershipEvent? Refusal = null)
{
    public bool Ok => Error == ErrorCode.None;
}
