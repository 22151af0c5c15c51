using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>Sends requests about activations to the node's host actor. Each result is null if the host does not reply in time.</summary>
sealed class ActivationControl(IRootContext root, PID host)
{
    internal sealed record Deactivate(string Kind, string Identity, DeactivationReason Why);

    internal sealed record FindInactive(string Kind, IReadOnlyList<string> Identities);

    /// <summary>Ends a grain's activation, and returns whether it had one.</summary>
    public async Task<bool?> DeactivateAsync(
        string kind, string identity, CancellationToken deadline, DeactivationReason why = DeactivationReason.Operator) =>
        await RequestAsync(new Deactivate(kind, identity, why), deadline) as bool?;

    /// <summary>Returns the identities that are neither active nor being activated.</summary>
    public async Task<string[]?> FindInactiveAsync(string kind, IReadOnlyList<string> identities, CancellationToken deadline) =>
        await RequestAsync(new FindInactive(kind, identities), deadline) as string[];

    async Task<object?> RequestAsync(object request, CancellationToken deadline)
    {
        try
        {
            return await root.RequestAsync<object>(host, request, deadline);
        }
        catch (Exception e) when (e is DeadLetterException or TimeoutException or OperationCanceledException)
        {
            return null;
        }
    }
}
