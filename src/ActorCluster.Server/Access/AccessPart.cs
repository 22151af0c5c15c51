using ActorCluster.Membership;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Access;

/// <summary>
/// Tokens and the audit log as a part of the coordinator's replicated state. The tokens are published with the member table, the log is not.
/// </summary>
sealed class AccessPart : ICoordinatorPart
{
    public const string PartName = "access";

    volatile AccessState _state = new();

    public string Name => PartName;

    public PartitionMap? Partitions => null;

    public AccessList? Access => _state.List;

    /// <summary>Gets the state that was last applied on this node. It is safe to read from any thread and must not be modified.</summary>
    public AccessState State => _state;

    public void Formed(FormedCluster cluster) => _state = new AccessState();

    public PartResult Apply(ByteString command, CommittedView view)
    {
        var before = _state;
        (_state, var failure) = AccessDecisions.Apply(before, AccessCommand.Parser.ParseFrom(command), view.Capability);
        var isChanged = !ReferenceEquals(before.List, _state.List);
        return new PartResult(isChanged, new AccessReply { Failure = failure, View = isChanged ? view.View + 1 : 0 });
    }

    /// <summary>Does nothing, because this part has no version numbers that are compared.</summary>
    public void Renewed(ulong mostLost)
    {
    }

    public ByteString Save() => _state.ToByteString();

    public void Restore(ByteString state)
    {
        try
        {
            _state = AccessState.Parser.ParseFrom(state);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException($"invalid state for the coordinator part '{PartName}'", e);
        }
    }
}
