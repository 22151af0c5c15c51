namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>The load that an application gets during an <see cref="ApplicationScenario"/>. Implementations are thread-safe.</summary>
interface IApplicationLoad
{
    /// <summary>Gets the number of calls that have failed.</summary>
    int Failures { get; }

    /// <summary>Runs one operation.</summary>
    /// <param name="caller">The number of the caller, which runs one operation at a time.</param>
    /// <param name="route">Waits until an application node accepts requests, and returns the address of its routes.</param>
    Task StepAsync(int caller, Func<Task<string>> route);

    /// <summary>Calls a grain through the storage nodes, without changing anything.</summary>
    Task ProbeAsync();

    /// <summary>Asserts that the stored data is exactly what the operations imply.</summary>
    Task VerifyAsync();
}
