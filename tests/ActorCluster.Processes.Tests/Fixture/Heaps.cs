using ActorCluster.Testing.Soak;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>Measures the live heaps of nodes that host <see cref="DossierGrain"/>.</summary>
static class Heaps
{
    public static async Task<long> LargestAsync(IGrainCaller client)
    {
        var byProcess = new Dictionary<int, IDossier>();
        foreach (var grain in Enumerable.Range(0, 64).Select(i => client.Dossier($"probe {i}"))) byProcess[await grain.ProcessId()] = grain;
        return (await Task.WhenAll(byProcess.Values.Select(grain => grain.HeapBytes()))).Max();
    }
}
