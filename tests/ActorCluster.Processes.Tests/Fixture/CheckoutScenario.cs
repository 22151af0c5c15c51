using System.Diagnostics;
using System.Globalization;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Testing.Checkouts;
using ActorCluster.Testing.Commands;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>Restarts, kills, isolates and overloads the nodes of a cluster while customers check out.</summary>
/// <param name="client">An operator's client, whose requests outlast every fault.</param>
/// <param name="nodes">The node of each host.</param>
/// <param name="network">The cluster's network, or null if it runs on loopback.</param>
/// <param name="output">Receives the counts of each phase, and the logs after a failure.</param>
sealed class CheckoutScenario(ActorClusterClient client, IReadOnlyList<NodeProcess> nodes, TestNetwork? network, ITestOutputHelper output)
{
    const string Replayed = "actorcluster_grains_nested_replayed_total";

    /// <summary>How often a fault may miss the work in flight.</summary>
    const int MostAttempts = 8;

    readonly CheckoutLoad _load = new(client);
    readonly RetriedCheckouts _retried = new(client);
    readonly PartitionChanges _changes = new(client, mostPartitions: 12, seed: 1);
    readonly Faults _faults = new(nodes, network);

    /// <summary>The failures that no fault justifies. The run continues after them, so that they cannot hide a doubled effect.</summary>
    readonly List<string> _unexpected = [];

    /// <summary>Gets the members, and the application nodes if there are any.</summary>
    IEnumerable<IReadOnlyList<NodeProcess>> Roles => nodes.GroupBy(node => node.Settings.Application is null).Select(role => role.ToList());

    bool HasSplitAndMerged => _changes.Decided.ContainsKey(ChangePartition.ChangeOneofCase.SplitAt)
        && _changes.Decided.ContainsKey(ChangePartition.ChangeOneofCase.MergeNext);

    /// <summary>Kills a node of each role, or repeats all faults and their combinations for a number of checkouts.</summary>
    /// <param name="checkouts">The least number of checkouts, or null for the short form.</param>
    public async Task RunAsync(int? checkouts)
    {
        if (network is null) output.WriteLine($"Network partitions are omitted: {TestNetwork.WhyNot}");
        try
        {
            await ReadyAsync();
            do
            {
                // The short form omits the retries on application nodes, where they take half a minute.
                if (checkouts is not null || Roles.Count() == 1) await RetryPhaseAsync();
                await (checkouts is null ? KillPhaseAsync() : RunRoundAsync());
            }
            while (checkouts is not null && (_load.Results.Count < checkouts || !HasSplitAndMerged));

            await _load.VerifyAsync();
            output.WriteLine($"Retried checkouts: {await _retried.VerifyAsync()}");
            CheckoutLoad.AssertNone("failures are unexpected", _unexpected);
        }
        catch
        {
            foreach (var node in nodes) output.WriteLine(node.Log());
            throw;
        }
        finally
        {
            output.WriteLine($"{_load.Results.Count} checkouts: {CheckoutLoad.Summarize(_load.Results)}; {string.Join(", ", _changes.Decided)}");
        }
    }

    /// <summary>A handler that runs again may reject its unstable values. A caller also learns of a full queue, unlike a sender.</summary>
    static bool MayFailInFault(CheckoutResult result) =>
        !result.Basket.IsStable || result is { Basket.IsOffer: true, IsSent: false, Error.Cause: ErrorCode.Overloaded };

    Task KillPhaseAsync() => HitEachRoleAsync("kill", KillAndStart);

    /// <summary>Kills a node of each role while handlers throw, compensate and are retried.</summary>
    async Task RetryPhaseAsync()
    {
        var watch = Stopwatch.StartNew();
        await _retried.RunAsync(async () =>
        {
            foreach (var role in Roles)
            {
                await KillAndStart(await BusiestAsync(role, MailedOrderGrain.KindName));
                await _retried.ThrottleUntil(ReadyAsync());
                await _retried.ProgressAsync();
            }
        });
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"retries and kills: {watch.Elapsed.TotalSeconds:F1} s"));
    }

    async Task RunRoundAsync()
    {
        await PlannedPhaseAsync("restarts", RestartAsync, isStableOnly: false);
        await PlannedPhaseAsync("restarts, splits and merges", () => WithChangesAsync(RestartAsync), isStableOnly: true);
        await PhaseAsync("mixed faults", () => WithChangesAsync(MixFaultsAsync), MayFailInFault);
        await KillPhaseAsync();
        if (network is not null) await HitEachRoleAsync("cut links", IsolateAsync);

        // The calls of a message wait for the queue, so not even an unstable one becomes a dead letter.
        await PhaseAsync("full queues", FillQueueAsync, result => !result.IsSent && MayFailInFault(result));
    }

    async Task PlannedPhaseAsync(string name, Func<Task> changes, bool isStableOnly)
    {
        var errors = nodes.Sum(node => node.LoggedErrors);
        await PhaseAsync(name, changes, mayFail: _ => false, isStableOnly);
        if (nodes.Sum(node => node.LoggedErrors) > errors) _unexpected.Add($"{name}: a node has logged an error");
    }

    /// <summary>Runs the load through some faults, waits until all nodes are ready, and returns the number of replayed calls.</summary>
    async Task<double> PhaseAsync(string name, Func<Task> faults, Func<CheckoutResult, bool> mayFail, bool isStableOnly = false)
    {
        var (before, watch) = (await NodeMetrics.ReadAsync(nodes), Stopwatch.StartNew());
        var results = await _load.RunAsync(faults, isStableOnly);
        await ReadyAsync();
        var replays = (await NodeMetrics.ReadAsync(nodes)).Since(before, Replayed);
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture, $"{name}: {watch.Elapsed.TotalSeconds:F1} s, {replays} replays; {CheckoutLoad.Summarize(results)}"));
        _unexpected.AddRange(results.Where(result => result.Failure is not null && !mayFail(result)).Select(result => $"{name}: {result}"));
        return replays;
    }

    /// <summary>Restarts the busiest node of each role gracefully, and then the others.</summary>
    async Task RestartAsync()
    {
        foreach (var role in Roles)
        {
            var busiest = await BusiestAsync(role);
            foreach (var node in role.OrderBy(other => other != busiest))
            {
                // During splits, a node may use its whole ShutdownTimeout to wait for the copies of its partitions.
                Assert.Equal(0, await node.StopAsync(WaitTimeout));
                node.Start();
                await ReadyAsync();
                await _load.ProgressAsync();
            }
        }
    }

    /// <summary>Injects a fault until handlers of both variants have run again: one has got a first reply, and one was rejected.</summary>
    async Task HitEachRoleAsync(string name, Func<NodeProcess, Task> fault)
    {
        foreach (var role in Roles)
        {
            var (first, replays, rejections) = (_load.Results.Count, 0.0, 0);
            for (var attempt = 0; replays == 0 || rejections == 0; attempt++)
            {
                Assert.True(attempt < MostAttempts, $"{attempt} faults have caused {replays} replays and {rejections} rejections; expected both.");
                replays += await PhaseAsync(name, async () => await fault(await BusiestAsync(role)), MayFailInFault);
                rejections = _load.Results.Skip(first).Count(result => result.IsRejectedRepeat);
            }
        }
    }

    static Task KillAndStart(NodeProcess node)
    {
        node.Kill();
        node.Start();
        return Task.CompletedTask;
    }

    /// <summary>Cuts a node off until the others have taken over, and then lets it return with its outdated activations.</summary>
    async Task IsolateAsync(NodeProcess node)
    {
        network!.Isolate(nodes.Index().Single(host => host.Item == node).Index);
        await _load.ProgressAsync();
        await ClusterHealth.AssertShowsLossesAsync(nodes, cutOff: node);
        network.Heal();
        await ReadyAsync();
    }

    async Task FillQueueAsync()
    {
        var before = await NodeMetrics.ReadAsync(nodes);
        await _load.BurstAsync();
        var after = await NodeMetrics.ReadAsync(nodes);
        var rejections = after.Since(before, "actorcluster_grains_call_failures_total", "kind=\"stock\"", "code=\"Overloaded\"");
        Assert.True(rejections > 0, "No burst has filled the queue of the offer.");
    }

    /// <summary>Lets a kill, a pause or a cut link meet a burst. The fault outlasts an election timeout.</summary>
    async Task MixFaultsAsync()
    {
        var burst = _load.BurstAsync();
        output.WriteLine(await _faults.HappenAsync(TimeSpan.FromSeconds(10)));
        await ReadyAsync();
        await burst;
    }

    async Task WithChangesAsync(Func<Task> faults)
    {
        using var stop = new CancellationTokenSource();
        var changing = _changes.GoOnAsync(TimeSpan.FromSeconds(1), stop.Token);
        try
        {
            await faults();
        }
        finally
        {
            await stop.CancelAsync();
            await changing;
        }
    }

    /// <summary>Waits until some node has orders in flight, and returns the one with the most.</summary>
    async Task<NodeProcess> BusiestAsync(IReadOnlyList<NodeProcess> role, string kind = Store.OrderKind)
    {
        var orders = $"kind=\"{kind}\"";
        var (busiest, metrics) = (role[0], await NodeMetrics.ReadAsync(role));
        await UntilAsync(async () =>
        {
            // A scrape is expensive, and a short interval rarely shows an order.
            await Task.Delay(100);
            var earlier = metrics;
            metrics = await NodeMetrics.ReadAsync(role);
            busiest = role.MaxBy(OrdersAt)!;
            return OrdersAt(busiest) > 0;

            // Only members count calls. On an application node, each order that begins is a new activation.
            double OrdersAt(NodeProcess node) => node.Settings.Application is null
                ? metrics.Of(node, "actorcluster_grains_calls", orders)
                : metrics.Of(node, "actorcluster_grains_activations", orders) - earlier.Of(node, "actorcluster_grains_activations", orders);
        });
        return busiest;
    }

    Task ReadyAsync() => Eventually.HoldsAsync(SplitCluster.Patience, async () =>
    {
        foreach (var node in nodes)
        {
            Assert.True(node.IsRunning, $"{node.Name} exited unexpectedly.");
            if (await node.Http.ProbeAsync("/health") is { } problem) return $"{node.Name} is not ready: {problem}";
        }

        return await ClusterHealth.FindProblemAsync(nodes);
    }, backsOff: true);
}
