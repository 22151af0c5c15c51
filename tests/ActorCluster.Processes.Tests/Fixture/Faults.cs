namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>Injects faults one at a time: a killed process, a paused process, an isolated host, or a one-way link failure.</summary>
/// <param name="nodes">The node of each host.</param>
/// <param name="network">The network, or null to inject no link failures.</param>
sealed class Faults(IReadOnlyList<NodeProcess> nodes, TestNetwork? network)
{
    int _count;

    /// <summary>Alternates between a calm and a fault of the same length until it is stopped.</summary>
    public async Task GoOnAsync(TimeSpan lasts, Action<string> report, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(lasts, CancellationToken.None);
            report(await HappenAsync(lasts));
        }
    }

    /// <summary>Injects the next fault and ends it after the given time.</summary>
    /// <returns>A description of the fault.</returns>
    public async Task<string> HappenAsync(TimeSpan lasts)
    {
        var (number, host) = (_count, _count++ % nodes.Count);
        var node = nodes[host];
        switch (number % (network is null ? 2 : 4))
        {
            case 0:
                node.Kill();
                await LastAsync();
                node.Start();
                return $"{node.Name} was killed";
            case 1:
                node.Pause();
                await LastAsync();
                node.Resume();
                return $"{node.Name} was paused";
            case 2:
                network!.Isolate(host);
                await LastAsync(cutOff: node);
                network.Heal();
                return $"{node.Name} was cut off";
            default:
                var neighbour = (host + 1) % nodes.Count;
                network!.Cut(host, neighbour);
                await LastAsync();
                network.Heal();
                return $"{node.Name} did not reach {nodes[neighbour].Name}";
        }

        async Task LastAsync(NodeProcess? cutOff = null)
        {
            await Task.Delay(lasts);
            await ClusterHealth.AssertShowsLossesAsync(nodes, cutOff);
        }
    }
}
