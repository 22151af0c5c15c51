using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>
/// The builds of application nodes, as a part of the coordinator's replicated state. Leaders need them while no such node is attached: to keep
/// deliveries and indexes, to expire grains, and to distinguish a kind that waits for a node from an unknown one.
/// </summary>
sealed class ApplicationBuildsPart : ICoordinatorPart
{
    public const string PartName = "applications";

    public string Name => PartName;

    public PartitionMap? Partitions => null;

    public ApplicationBuilds? Applications { get; private set; }

    /// <summary>Does nothing, because a new cluster has no builds.</summary>
    public void Formed(FormedCluster cluster)
    {
    }

    public PartResult Apply(ByteString command, CommittedView view)
    {
        var change = ChangeBuilds.Parser.ParseFrom(command);
        var next = new ApplicationBuilds { Builds = { Applications?.Builds.Where(build => !change.Remove.Contains(build.Id)) ?? [] } };
        if (change.Add is { } added && next.Builds.All(build => build.Id != added.Id)) next.Builds.Add(added);
        if (next.Builds.Count > ApplicationLimits.Builds || next.CalculateSize() > ApplicationLimits.BuildsBytes)
        {
            var message = $"the cluster stores at most {ApplicationLimits.Builds} builds of application nodes, of {ApplicationLimits.BuildsBytes} "
                + "bytes; a build is removed 10 minutes after its last node, and an application's last by 'actorctl applications remove'";
            return new PartResult(Changed: false, new ApplicationReply { Failure = Failures.NotExecuted(ErrorCode.Overloaded, message) });
        }

        var before = Applications;
        Applications = next.Builds.Count == 0 ? null : next;
        return new PartResult(Changed: !Equals(before, Applications), new ApplicationReply());
    }

    /// <summary>Does nothing, because this part has no version numbers that are compared.</summary>
    public void Renewed(ulong mostLost)
    {
    }

    public ByteString Save() => Applications?.ToByteString() ?? ByteString.Empty;

    public void Restore(ByteString state)
    {
        try
        {
            Applications = state.IsEmpty ? null : ApplicationBuilds.Parser.ParseFrom(state);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException($"invalid state for the coordinator part '{PartName}'", e);
        }
    }
}
