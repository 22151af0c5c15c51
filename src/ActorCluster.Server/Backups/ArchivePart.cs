using ActorCluster.Membership;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster;

/// <summary>What the cluster remembers about its continuous backup, as a part of the coordinator's replicated state.</summary>
sealed class ArchivePart : ICoordinatorPart
{
    public const string PartName = "archive";

    const int MaxPlaces = 8;

    public string Name => PartName;

    public PartitionMap? Partitions => null;

    public ArchiveState? Archive { get; private set; }

    /// <summary>A new cluster may replace one that has lost its disks, so it is closed until it has looked at its location.</summary>
    public void Formed(FormedCluster cluster) => Archive = cluster.Members.All(node => node.HasBackup) ? new ArchiveState { IsClosed = true } : null;

    public PartResult Apply(ByteString command, CommittedView view)
    {
        var (found, before) = (ArchiveFound.Parser.ParseFrom(command), Archive);
        var next = before?.Clone() ?? new ArchiveState();
        if (next.IsClosed && found.OtherCluster.Length > 0) next.LostCluster = found.OtherCluster;
        if (found.OwnPlace.Length > 0 && !next.Places.Contains(found.OwnPlace)) next.Places.Add(found.OwnPlace);
        if (next.Places.Count > MaxPlaces) next.Places.RemoveAt(0);
        if (found.Opens) (next.IsClosed, next.LostCluster) = (false, "");
        Archive = next.CalculateSize() == 0 ? null : next;
        return new PartResult(Changed: !Equals(before, Archive), Reply: next);
    }

    /// <summary>Does nothing, because this part has no version numbers that are compared.</summary>
    public void Renewed(ulong mostLost)
    {
    }

    public ByteString Save() => Archive?.ToByteString() ?? ByteString.Empty;

    public void Restore(ByteString state)
    {
        try
        {
            Archive = state.IsEmpty ? null : ArchiveState.Parser.ParseFrom(state);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException($"invalid state for the coordinator part '{PartName}'", e);
        }
    }
}
