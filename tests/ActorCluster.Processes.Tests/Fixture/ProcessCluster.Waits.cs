using System.Diagnostics;

namespace ActorCluster.Processes.Tests.Fixture;

// The states of the cluster that tests read and wait for.
sealed partial class ProcessCluster
{
    /// <summary>Waits until every running node says that it serves and all agree on one leader of every group.</summary>
    Task AreReadyAsync() => EventuallyAsync(async () =>
    {
        foreach (var node in Running)
        {
            var health = await node.Http.HealthAsync();
            if (!health.IsOk) return $"{node.Name} is not healthy: {health}";
        }

        return await LeadershipProblemAsync();
    });

    public Task HealthyAsync(NodeProcess node) => EventuallyAsync(async () =>
    {
        var health = await node.Http.HealthAsync();
        return health.IsOk ? null : $"{node.Name} is not healthy: {health}";
    });

    /// <summary>Waits until the running nodes agree on one leader of every group.</summary>
    public Task AgreeOnLeadersAsync() => EventuallyAsync(LeadershipProblemAsync);

    /// <summary>Waits until every partition is led by its first replica. Until then, the cluster transfers leadership deliberately.</summary>
    public Task BalanceLeadersAsync() => EventuallyAsync(async () =>
    {
        foreach (var node in Running.ToList())
        {
            if (await node.Http.PartitionsAsync() is not { } partitions) return $"{node.Name} does not show its partitions";
            var away = partitions.Count(p => p.Leader != p.Replicas[0]);
            if (away > 0) return $"{away} partitions are not led by the first of their replicas, as {node.Name} sees it";
        }

        return null;
    });

    /// <summary>
    /// Waits until no group has changed its term or its leader for a time. A node or a disk that the machine stalls causes a correct election, so the
    /// time then starts again. A cluster that keeps holding elections fails the test.
    /// </summary>
    public Task KeepsLeadersAsync(TimeSpan time)
    {
        var (before, stable) = ("", Stopwatch.StartNew());
        return EventuallyAsync(async () =>
        {
            var replicas = (await GroupsAsync())?.Values.SelectMany(g => g).ToList();
            var now = string.Join('\n', replicas?.Select(g => $"{g.Name}: {g.Role} in term {g.Term} of {g.LeaderName}") ?? []);
            if (now != before || replicas?.TrueForAll(g => g is { Role: "Leader" or "Follower", LeaderName: not "" }) != true) stable.Restart();
            before = now;
            return stable.Elapsed >= time ? null : $"the leaders have been stable for only {stable.Elapsed}:\n{now}";
        });
    }

    /// <summary>Waits until every running node shows the same members: exactly these nodes, at their current addresses, and all Up.</summary>
    public async Task<MembersView> MembershipAsync()
    {
        MembersView? shown = null;
        await EventuallyAsync(async () =>
        {
            shown = null;
            foreach (var node in Running.ToList())
            {
                if (await node.Http.MembersAsync() is not { } theirs) return $"{node.Name} does not show its members";
                var standing =
                    theirs with { Members = [.. theirs.Members.Where(m => m.State != "Removed").OrderBy(m => m.Name, StringComparer.Ordinal)] };
                if (!standing.Members.Select(m => (m.Name, m.Address, m.State)).SequenceEqual(Nodes.Select(n => (n.Name, n.Settings.Address, "Up"))))
                    return $"{node.Name} shows {string.Join(", ", standing.Members)}";
                if (shown is not null
                    && (shown.ClusterId != standing.ClusterId || shown.View != standing.View || !shown.Members.SequenceEqual(standing.Members)))
                    return $"{node.Name} shows view {standing.View} with {string.Join(", ", standing.Members)}, "
                        + $"another view {shown.View} with {string.Join(", ", shown.Members)}";
                shown = standing;
            }

            return shown is null ? "no node runs" : null;
        });
        return shown!;
    }

    /// <summary>Waits until every other running node shows a node in a state.</summary>
    public Task OthersShowAsync(NodeProcess node, string state) => EventuallyAsync(async () =>
    {
        foreach (var other in Running.Where(n => n != node).ToList())
        {
            var shown = (await other.Http.MembersAsync())?.Members.Where(m => m.Name == node.Name).Select(m => m.State).ToList();
            if (shown?.Contains(state) != true) return $"{other.Name} shows {node.Name} as {string.Join(", ", shown ?? [])}, not as {state}";
        }

        await ClusterHealth.AssertShowsLossesAsync(Nodes);
        return null;
    });

    /// <summary>Returns the groups that each running node shows, or null if a node does not respond.</summary>
    public async Task<Dictionary<NodeProcess, IReadOnlyList<GroupView>>?> GroupsAsync()
    {
        var all = new Dictionary<NodeProcess, IReadOnlyList<GroupView>>();
        foreach (var node in Running.ToList())
        {
            if (await node.Http.GroupsAsync() is not { } groups) return null;
            all.Add(node, groups);
        }

        return all;
    }

    /// <summary>The running node that leads most partitions, and the one that leads fewest, once all agree.</summary>
    public async Task<(NodeProcess Most, NodeProcess Fewest)> LeadersAsync()
    {
        await AgreeOnLeadersAsync();
        Dictionary<NodeProcess, IReadOnlyList<GroupView>>? groups = null;
        await EventuallyAsync(async () => (groups = await GroupsAsync()) is null ? "a node does not show its groups" : null);
        var order = groups!.OrderByDescending(g => g.Value.Count(v => v.IsPartition && v.Leads)).Select(g => g.Key).ToList();
        return (order[0], order[^1]);
    }

    /// <summary>Sums each partition's highest commit and last index. During a transfer, no replica or two can report that they lead.</summary>
    public async Task<(ulong Commit, ulong Last)> ProgressAsync()
    {
        ulong commit = 0, last = 0;
        await EventuallyAsync(async () =>
        {
            if (await GroupsAsync() is not { } all) return "a node does not show its groups";
            var partitions = all.Values.SelectMany(g => g).Where(g => g.IsPartition).GroupBy(g => g.Id).ToList();
            commit = (ulong)partitions.Sum(replicas => (long)replicas.Max(g => g.CommitIndex));
            last = (ulong)partitions.Sum(replicas => (long)replicas.Max(g => g.LastIndex));
            return null;
        });
        return (commit, last);
    }

    /// <summary>Writes through a node, retrying until the write is acknowledged. Use this for test setup.</summary>
    public Task WriteAsync(NodeProcess through, string key, string value) => EventuallyAsync(async () =>
    {
        var response = await through.Http.PutAsync(key, value);
        return response.IsOk ? null : $"PUT {key} through {through.Name}: {response}";
    });

    /// <summary>Waits until every running node returns the value for a key or, if the value is null, reports that the key does not exist.</summary>
    public async Task ReadsAsync(string key, string? value)
    {
        foreach (var node in Running.ToList())
        {
            await EventuallyAsync(async () =>
            {
                var response = await node.Http.GetAsync(key);
                if (response.IsOk && value is not null && response.Value != value)
                    Assert.Fail($"{node.Name} reads {key} = {response.Value}, not {value}; a read that succeeds is never stale\n{Logs()}");
                return (value is null ? response.IsNotFound : response.IsOk) ? null : $"GET {key} through {node.Name}: {response}";
            });
        }
    }

    async Task<string?> LeadershipProblemAsync()
    {
        if (await GroupsAsync() is not { } all) return "a node does not show its groups";
        // Identify groups by ID, because during a merge the new partition has the same name as the lower one.
        foreach (var group in all.Values.SelectMany(g => g).DistinctBy(g => g.Id).OrderBy(g => g.Id))
        {
            var replicas = all.Where(n => n.Value.Any(g => g.Id == group.Id)).Select(n => (Node: n.Key, Group: n.Value.Single(g => g.Id == group.Id)))
                .ToList();
            var leaders = replicas.Where(r => r.Group.Leads).ToList();
            if (leaders.Count != 1) return $"{group.Name} has {leaders.Count} leaders: {Show()}";
            if (replicas.Any(r => r.Group.Term != leaders[0].Group.Term || r.Group.LeaderName != leaders[0].Node.Name))
                return $"{group.Name} does not agree on its leader: {Show()}";

            string Show() =>
                string.Join("; ", replicas.Select(r => $"{r.Node.Name} is {r.Group.Role} in term {r.Group.Term} of {r.Group.LeaderName}"));
        }

        return null;
    }
}
