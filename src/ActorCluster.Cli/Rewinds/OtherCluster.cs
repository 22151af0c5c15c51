using ActorCluster.Protocol;

namespace ActorCluster.Cli.Rewinds;

/// <summary>Warns of a rewind from another cluster's backup. That is intended only if the live cluster has replaced the other one.</summary>
static class OtherCluster
{
    /// <returns>Whether the rewind may continue.</returns>
    public static async Task<bool> ConfirmAsync(ActorCtl ctl, RewindRequest request, string liveCluster, bool isConfirmed, CancellationToken ct)
    {
        if (request.OtherCluster is not { } other) return true;
        await ctl.Errors.WriteLineAsync(Printable.Of($"This backup is from another cluster: {other} wrote it, and this is {liveCluster}."));
        await ctl.Errors.WriteLineAsync("The selected grains get that cluster's data, and those that it lacked are deleted.");

        // Existing scripts rewind without a flag.
        if (isConfirmed || request.IsDryRun || !ctl.CanPrompt) return true;
        await ctl.Errors.WriteAsync("Type 'yes' to continue: ");
        // A read from the console blocks and ignores cancellation.
        var reply = await Task.Run(ctl.Input!.ReadLine, ct).WaitAsync(ct);
        if (string.Equals(reply?.Trim(), "yes", StringComparison.OrdinalIgnoreCase)) return true;
        await ctl.Errors.WriteLineAsync("Nothing was rewound.");
        return false;
    }
}
