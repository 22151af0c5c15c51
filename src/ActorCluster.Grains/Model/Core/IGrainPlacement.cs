using ActorCluster.Membership;

namespace ActorCluster.Grains;

/// <summary>
/// Chooses the node on which a grain is activated. The node that leads the grain's partition calls it for every activation, possibly from several
/// threads concurrently. <see cref="GrainPlacement"/> provides the common strategies.
/// </summary>
public interface IGrainPlacement
{
    /// <summary>Chooses a node. This method must return quickly.</summary>
    /// <returns>
    /// The leader or one of the candidates, or null if no node is suitable. Callers then wait for a suitable node until their deadline.
    /// </returns>
    Member? Choose(PlacementRequest request);
}

/// <summary>Describes a grain that is about to be activated.</summary>
/// <param name="Kind">The grain's kind.</param>
/// <param name="Identity">The grain's identity.</param>
/// <param name="Leader">
/// The node that leads the grain's partition, which is the cheapest place to run it. If that node lacks the grain's code, this is a candidate.
/// </param>
/// <param name="Caller">The node that the call came from, or null if a client called or a reminder is due.</param>
/// <param name="Candidates">All nodes that are up and have the code, ordered by uid, except those that have just rejected this activation.</param>
public sealed record PlacementRequest(string Kind, string Identity, Member Leader, Member? Caller, IReadOnlyList<Member> Candidates);
