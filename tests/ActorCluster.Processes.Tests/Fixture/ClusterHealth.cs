namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>The checks of <c>/health/cluster</c> that the fixtures make at the end of every fault, and after it.</summary>
static class ClusterHealth
{
    const int ReplicationFactor = 3;

    /// <summary>Fails if a node reports a healthy cluster although it knows that a replica is lost. It does not wait for a detection.</summary>
    /// <param name="nodes">All nodes.</param>
    /// <param name="cutOff">A node that runs, but that the others cannot reach.</param>
    public static async Task AssertShowsLossesAsync(IReadOnlyList<NodeProcess> nodes, NodeProcess? cutOff = null)
    {
        var down = nodes.Where(node => !node.IsRunning || node.IsPaused || node == cutOff).Select(node => node.Name).ToHashSet();
        var wanted = Math.Min(ReplicationFactor, nodes.Count(node => node.Settings.Application is null));
        await Task.WhenAll(Reporting(nodes).Where(node => !down.Contains(node.Name)).Select(async node =>
        {
            var lost = await LostAsync(node);
            if (lost.Count == 0 || await ReadAsync(node) is not { IsOk: true } health) return;

            // These are read afterward, so that a return or a repair between two requests cannot fail the check.
            var uids = lost.Intersect(await LostAsync(node)).Select(member => member.Uid).ToHashSet();
            if (uids.Count > 0 && (await node.Http.PartitionsAsync())?.Any(p => p.Replicas.Count < wanted || p.Replicas.Any(uids.Contains)) == true)
                Assert.Fail($"{node.Name} reports a healthy cluster without the replicas of {string.Join(", ", lost)}: {health}\n{node.Log()}");
        }));

        async Task<List<MemberView>> LostAsync(NodeProcess node) =>
        [
            .. ((await node.Http.MembersAsync())?.Members ?? [])
                .Where(member => member.State == "Removed" || (member.State == "Unreachable" && down.Contains(member.Name))),
        ];
    }

    /// <summary>Returns why a node does not report a healthy cluster although all nodes run, or null.</summary>
    public static async Task<string?> FindProblemAsync(IReadOnlyList<NodeProcess> nodes)
    {
        if (nodes.Any(node => !node.IsRunning || node.IsPaused)) return null;
        foreach (var node in Reporting(nodes))
            if (await ReadAsync(node) is { IsOk: false } health) return $"{node.Name} does not report a healthy cluster: {health}";
        return null;
    }

    /// <summary>Returns the members that run this build. An earlier release forgets a loss with the removal of the member.</summary>
    static IEnumerable<NodeProcess> Reporting(IReadOnlyList<NodeProcess> nodes) =>
        nodes.Where(node => node.Settings is { Application: null, NodeDll: null });

    static Task<Answer> ReadAsync(NodeProcess node) => node.Http.SendAsync(HttpMethod.Get, "/health/cluster", null, HttpNode.DefaultDeadlineMs);
}
