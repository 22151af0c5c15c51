using System.Diagnostics;
using Xunit.Abstractions;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>Scales, breaks and replaces the application nodes of a cluster under load, and plays their load balancer.</summary>
/// <param name="cluster">A cluster without application nodes.</param>
/// <param name="network">The cluster's network, or null if it runs on loopback.</param>
/// <param name="load">The load.</param>
/// <param name="output">Receives the counts of each phase, and the logs after a failure.</param>
sealed class ApplicationScenario(SplitCluster cluster, TestNetwork? network, IApplicationLoad load, ITestOutputHelper output)
{
    public const int MostNodes = 8;

    const int Callers = 6;
    const int OperationsPerPhase = 5;

    readonly Dictionary<NodeProcess, int> _hosts = [];
    readonly int[] _completed = new int[Callers];
    volatile NodeProcess[] _serving = [];
    volatile bool _isStopped;
    Task[] _callers = [];

    int Operations => _completed.Sum();

    /// <summary>Runs the phases that fit the regular suite: two nodes, a kill, and a scale-in to zero from which a new version starts.</summary>
    public Task RunShortAsync() => RunAsync(async () =>
    {
        await GracefullyAsync("scale to 2", () => ScaleAsync(2));
        await PhaseAsync("kill", KillAsync);
        await GracefullyAsync("scale to 0 and 1", () => RestartFromZeroAsync("2.0"));
    });

    /// <summary>Runs all phases. Each fault happens among many nodes, and again among two.</summary>
    public Task RunFullAsync() => RunAsync(async () =>
    {
        await GracefullyAsync("scale to 1", () => ScaleAsync(1));
        await GracefullyAsync($"scale to {MostNodes}", () => ScaleAsync(MostNodes));
        await InjectFaultsAsync("1.0");
        await GracefullyAsync("roll to 2.0", () => RollAsync("2.0"));
        await GracefullyAsync("scale to 2", () => ScaleAsync(2));
        await InjectFaultsAsync("2.0");
        await GracefullyAsync("scale to 0 and 1", () => RestartFromZeroAsync("2.0"));
    });

    async Task RunAsync(Func<Task> phases)
    {
        try
        {
            await phases();
            _isStopped = true;
            await Task.WhenAll(_callers);
            await load.VerifyAsync();
            Assert.Empty((await cluster.Client.DeadLetters.ListAsync()).Letters);
            await cluster.AssertStorageUndisturbedAsync();
        }
        catch
        {
            _isStopped = true;
            output.WriteLine(cluster.Logs());
            throw;
        }
        finally
        {
            output.WriteLine($"{Operations} operations; {load}");
        }
    }

    async Task InjectFaultsAsync(string version)
    {
        var count = _serving.Length;
        await PhaseAsync("kill", KillAsync);
        await GracefullyAsync($"scale to {count}", () => ScaleAsync(count, version));
        await PhaseAsync("pause", () => InterruptAsync(node => node.Pause(), node => node.Resume()));
        if (network is null) output.WriteLine($"Network partitions are omitted: {TestNetwork.WhyNot}");
        else await PhaseAsync("cut off", () => InterruptAsync(node => network.Isolate(_hosts[node]), _ => network.Heal()));
    }

    async Task GracefullyAsync(string name, Func<Task> change) =>
        Assert.True(await PhaseAsync(name, change) == 0, $"Calls failed during the phase '{name}': {load}");

    /// <summary>Makes a change, waits until every operation that it could affect has ended, and returns the number of calls that failed.</summary>
    async Task<int> PhaseAsync(string name, Func<Task> change)
    {
        var (operations, failures, watch) = (Operations, load.Failures, Stopwatch.StartNew());
        await change();
        if (_callers.Length == 0) _callers = [.. Enumerable.Range(0, Callers).Select(caller => Task.Run(() => CallAsync(caller)))];
        await ProgressAsync(Callers);
        await cluster.AssertStorageUndisturbedAsync();
        output.WriteLine($"{name}: {watch.Elapsed.TotalSeconds:F1} s, {Operations - operations} operations, {load.Failures - failures} failed calls");
        return load.Failures - failures;
    }

    async Task ScaleAsync(int count, string version = "1.0")
    {
        var leaving = _serving.Skip(count).ToList();
        _serving = [.. _serving.Take(count)];
        await Task.WhenAll(leaving.Select(StopAsync));
        NodeProcess[] nodes = [.. _serving, .. Enumerable.Range(0, count - _serving.Length).Select(_ => Start(version))];
        await cluster.AttachedAsync(nodes);
        _serving = nodes;
    }

    async Task RestartFromZeroAsync(string version)
    {
        await ScaleAsync(0);
        var probe = load.ProbeAsync();
        await cluster.ReportsAsync("waiting grains", report => report.Applications.Any(application => application.Waiting > 0));
        Assert.False(probe.IsCompleted, $"A call ended without an application node: {probe.Exception}");
        await ScaleAsync(1, version);
        await probe;
    }

    async Task RollAsync(string version)
    {
        foreach (var batch in _serving.Chunk(MostNodes / 2))
        {
            _serving = [.. _serving.Except(batch)];
            await Task.WhenAll(batch.Select(StopAsync));
            await ScaleAsync(_serving.Length + batch.Length, version);
        }

        await cluster.ReportsAsync(
            $"only {version}", report => report.Nodes.Where(node => node.IsApplicationNode).All(node => node.Version == version));
    }

    async Task KillAsync()
    {
        var node = await BusiestAsync();
        node.Kill();
        _hosts.Remove(node);
        _serving = [.. _serving.Except([node])];
        await cluster.AttachedAsync(_serving);
    }

    /// <summary>Silences a node until the others have taken over its grains, and then lets it return with its outdated activations.</summary>
    async Task InterruptAsync(Action<NodeProcess> begin, Action<NodeProcess> end)
    {
        var (node, all) = (await BusiestAsync(), _serving);
        _serving = [.. all.Except([node])];
        begin(node);
        await cluster.AttachedAsync(_serving);

        // A caller whose request is at the silent node stays blocked.
        await ProgressAsync(callers: 1);
        end(node);
        await cluster.AttachedAsync(all);
        _serving = all;
    }

    /// <summary>Returns the node that runs the most grains, so that a fault hits some.</summary>
    async Task<NodeProcess> BusiestAsync()
    {
        var busiest = "";
        await cluster.ReportsAsync("a node with grains", report =>
        {
            var node = report.Nodes.Where(node => node.IsApplicationNode).MaxBy(node => node.Guests);
            busiest = node?.Name;
            return node?.Guests > 0;
        });
        return _serving.Single(node => node.Name == busiest);
    }

    NodeProcess Start(string version)
    {
        var host = Enumerable.Range(SplitCluster.StorageNodes, MostNodes).Except(_hosts.Values).First();
        var node = cluster.Add(host, version);
        _hosts.Add(node, host);
        return node;
    }

    async Task StopAsync(NodeProcess node)
    {
        _hosts.Remove(node);
        Assert.Equal(0, await node.StopAsync());
    }

    /// <summary>Waits until some callers have each completed several more operations.</summary>
    Task ProgressAsync(int callers)
    {
        int[] before = [.. _completed];
        return cluster.EventuallyAsync(async () =>
        {
            foreach (var ended in _callers.Where(caller => caller.IsCompleted)) await ended;
            var advanced = _completed.Where((count, caller) => count >= before[caller] + OperationsPerPhase).Count();
            return advanced >= callers ? null : $"only {advanced} of {callers} callers make progress; {load}";
        });
    }

    async Task CallAsync(int caller)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (await pace.WaitForNextTickAsync() && !_isStopped)
        {
            await load.StepAsync(caller, () => RouteAsync(caller));
            Interlocked.Increment(ref _completed[caller]);
        }
    }

    /// <summary>Each caller stays with one node, so that a silent node cannot block them all.</summary>
    async Task<string> RouteAsync(int caller)
    {
        NodeProcess[] nodes = [];
        await UntilAsync(() => (nodes = _serving).Length > 0);
        return nodes[caller % nodes.Length].Settings.Address;
    }
}
