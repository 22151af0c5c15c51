using System.Diagnostics;
using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Availability;

/// <summary>Needs a dependency that one node can lose, and uses processor time.</summary>
public interface IPatient : IGrain
{
    Task Work(int computeMs);
}

public sealed class PatientGrain(Dependency dependency) : Grain<TallyState>, IPatient
{
    protected override Task OnActivateAsync(CancellationToken ct) =>
        dependency.IsDown ? throw new InvalidOperationException("The dependency is down.") : Task.CompletedTask;

    public async Task Work(int computeMs)
    {
        // Ordinary handlers await, and so wait for a thread more than once.
        await Task.Yield();
        var began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began).TotalMilliseconds < computeMs) Thread.SpinWait(100);
        State.Value++;
    }
}

/// <summary>Stands for a node's database, which is down while a file exists next to the node's data directory.</summary>
public sealed class Dependency(string dataDirectory)
{
    public string MarkerFile { get; } = $"{dataDirectory}.down";

    public bool IsDown => File.Exists(MarkerFile);
}
