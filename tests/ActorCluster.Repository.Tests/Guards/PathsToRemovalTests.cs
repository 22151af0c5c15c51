using System.Text.RegularExpressions;

namespace ActorCluster.Repository.Tests.Guards;

/// <summary>
/// Checks that no code path lets one node remove, block or stop another on its own. The list covers every place where a member becomes Removed, is
/// taken out of Proto.Cluster's list or is denied connections, or where a node stops, each with the reason why it is safe. A new place fails this
/// test: it needs a reason too, and a test of what one mistaken node can do with it (<c>OneMistakenNodeTests</c>, <c>MistakenNodeClusterTests</c>).
/// </summary>
public partial class PathsToRemovalTests
{
    const string Quorum = "applied from the log of the coordinator group: a majority of its voters committed it";
    const string OwnDoing = "the node's own decision about itself";
    const string OwnFault = "the node's own fault: its disk, its code, or a broken invariant, before anything wrong is acknowledged";

    /// <summary>The reviewed places: the file, text on the line, and the reason why it is not a forbidden path.</summary>
    static readonly (string File, string Line, string Reason)[] Reviewed =
    [
        // Transitions to Removed.
        (
            "ActorCluster.Membership/Coordination/Core/CoordinatorPolicy.cs",
            "Replaces.Add(",
            "proposed by the coordinator's leader, which does not hear that member itself and is in contact with more than half of all; " + Quorum),
        ("ActorCluster.Membership/Coordination/Core/CoordinatorPolicy.cs", "new RemoveDecision", "proposed by the coordinator's leader: "
            + "the member left, or was Unreachable for the grace period (or an operator asked for it) and not heard by the leader itself; " + Quorum),
        ("ActorCluster.Membership/Coordination/Core/CoordinatorStateMachine.cs", "Set(old.Node, MemberState.Removed", Quorum),
        ("ActorCluster.Membership/Coordination/Core/CoordinatorStateMachine.cs", "? MemberState.Removed", Quorum),
        ("ActorCluster.Membership/Coordination/Core/CoordinatorStateMachine.cs", "left: target == MemberState.Removed", Quorum),
        ("ActorCluster.Membership/Coordination/Core/CoordinatorStateMachine.cs", "Set(record.Node, MemberState.Removed", Quorum),
        (
            "ActorCluster.Membership/Coordination/CoordinatorDriver.cs",
            "new LeaveDecision",
            "an operator asked for it, through whatever node, or the node itself; " + Quorum),

        // Additions to the block list.
        (
            "ActorCluster.Membership/Service/MembershipService.cs",
            "BlockList.Block(",
            "a process of another cluster that responded to this node's own request; never a member, and only for this node"),

        // Shutdown of the cluster on a node, or of its process.
        ("ActorCluster.Server/ProtoActors/ProtoClusterHost.cs", "the node is stopping", OwnDoing),
        (
            "ActorCluster.Server/ProtoActors/ProtoActorServices.cs",
            "lifetime.StopApplication()",
            "the application's own code has shut its Cluster down; Proto.Cluster's heartbeats, which could do that too, never expire"),
        ("ActorCluster.Server/Hosting/ClusterNodeService.cs", "lifetime.StopApplication();", "the node has failed, for one of the reasons below"),
        ("ActorCluster.Server/Hosting/ClusterNodeService.cs", "Environment.ExitCode", "it only sets the exit code after that failure"),
        (
            "ActorCluster.Server/Hosting/ClusterNodeService.cs",
            "OnlyOnRanToCompletion",
            "the node has left: an operator asked for it, and the coordinator group committed it"),
        (
            "ActorCluster.Server/Applications/FullHeap.cs",
            "Environment.FailFast(",
            OwnDoing + ", made only by an application node, which has no replica or vote (ApplicationCrashTests)"),
        ("ActorCluster.Server/Rehearsals/RehearsalCommand.cs", "Environment.Exit(", "the command line asked for a rehearsal, which starts no node"),
        ("ActorCluster.Server/KeyspaceHost.cs", "Subscribe<HostActorFailed>", OwnFault),
        ("ActorCluster.Server/KeyspaceHost.cs", "Fail(e);", OwnFault),
        ("ActorCluster.Server/ClusterNode.cs", "Fail(e);", OwnFault),
        ("ActorCluster.Server/ClusterNode.cs", "failed => Fail(failed.Exception", "passes on what failed below"),
        ("ActorCluster.Raft/Storage/LogWriter.cs", "Fail(e);", OwnFault),
        ("ActorCluster.Raft/Hosting/RaftHost.cs", "\"the node's log\"", OwnFault),
        ("ActorCluster.Raft/Hosting/RaftHost.Forgetting.cs", "which this node has left", OwnFault),
        ("ActorCluster.Raft/Hosting/RaftHost.cs", "the tick timer of its groups", OwnFault),
        (
            "ActorCluster.Raft/Replicas/RaftGroupActor.cs",
            "_host.Fail(e,",
            OwnFault + "; replicas of a group are believed to be late, lost and repeated, but not to forge"),
        ("ActorCluster.Raft/Replicas/RaftGroupActor.cs", "_host.Fail(new IOException", OwnFault),
        ("ActorCluster.Membership/Coordination/CoordinatorDriver.cs", "service.Fail(task.Exception)", OwnFault),
        ("ActorCluster.Membership/Service/MembershipActor.LostDisks.cs", "_service.Fail(new InvalidOperationException(message))",
            "the leader of an older cluster with a quorum has a member with the name and address of a founder of this one (LostDisksTests)"),
        ("ActorCluster.Membership/Service/StopLeave.cs", "service.Fail(e)", OwnFault),
        ("ActorCluster.Membership/Service/MembershipActor.Recall.cs", "the disk failed a write", OwnFault),
        ("ActorCluster.Membership/Service/MembershipService.cs", "Fail(error);", OwnFault
            + "; or the coordinator group committed a newer incarnation of its data directory, or a capability level that it lacks. "
            + "What comes from the network does not make it fail (GarbageTests)"),
    ];

    [Fact]
    public void EveryPathIsReviewed()
    {
        var left = Reviewed.ToList();
        var unknown = new List<string>();
        foreach (var (file, number, line) in Paths())
        {
            var known = left.FindIndex(r => r.File == file && line.Contains(r.Line, StringComparison.Ordinal));
            if (known >= 0) left.RemoveAt(known);
            else unknown.Add($"{file}:{number}: {line}");
        }

        Assert.Empty(unknown);
        Assert.Empty(left.Select(r => $"gone from the code: {r.File}: {r.Line}"));
    }

    static IEnumerable<(string File, int Number, string Line)> Paths()
    {
        string[] projects =
            ["ActorCluster.Remoting", "ActorCluster.Raft", "ActorCluster.Membership", "ActorCluster.Keyspace", "ActorCluster.Grains",
                "ActorCluster.Server", "ActorCluster.Node"];
        foreach (var project in projects)
        {
            foreach (var path in Directory.EnumerateFiles(Path.Combine(SourceTree.Root, "src", project), "*.cs", SearchOption.AllDirectories).Order(
                StringComparer.Ordinal))
            {
                var file = Path.GetRelativePath(Path.Combine(SourceTree.Root, "src"), path).Replace('\\', '/');
                if (file.Contains("/obj/", StringComparison.Ordinal) || file.Contains("/bin/", StringComparison.Ordinal)) continue;
                var number = 0;
                foreach (var line in File.ReadLines(path))
                {
                    number++;
                    if (!line.TrimStart().StartsWith("//", StringComparison.Ordinal) && LeadsAway().IsMatch(line) && !Declares().IsMatch(line))
                        yield return (file, number, line.Trim());
                }
            }
        }
    }

    /// <summary>
    /// Matches a transition to Removed, removal from the member list, an addition to the block list, or a cluster or process shutdown.
    /// </summary>
    [GeneratedRegex(
        @"Set\(.*MemberState\.Removed|\? MemberState\.Removed|new (Remove|Leave)Decision|Replaces\.Add\(|MarkDeparted\(|\.Block\(|(_host"
        + @"|_?service)\.Fail\(|\bFail\((e(?!\.)|error|failed\.\w+|task\.\w+)\b|Environment\.(Exit|FailFast)|StopApplication"
        + @"|[Cc]luster(\(\))?\.ShutdownAsync\(")]
    private static partial Regex LeadsAway();

    [GeneratedRegex(@"^\s*(public|internal|private|static|async|void)\b.*\b(MarkDeparted|Block|Fail)\((string|Exception)")]
    private static partial Regex Declares();
}
