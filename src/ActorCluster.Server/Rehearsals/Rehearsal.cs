using ActorCluster.Client.Backups;
using ActorCluster.Hosting;
using ActorCluster.Rehearsals;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster;

/// <summary>Checks a build of an application against the data in a backup, without a cluster.</summary>
public static class Rehearsal
{
    /// <summary>
    /// Reads every state, collection, pending message and reminder of a backup with the application's code, runs its migrations, and replays its
    /// running workflows. No handler, step or call runs, and nothing is written to the backup.
    /// </summary>
    /// <param name="services">
    /// The services of an application with <c>AddActorCluster</c>. Its host runs a test node, or has not started and then never can.
    /// </param>
    /// <param name="backup">The folder or the URL of a manual backup, or of a continuous backup, whose newest point is checked.</param>
    /// <param name="options">Selects what is checked. By default, everything is.</param>
    /// <param name="ct">Cancels the rehearsal.</param>
    /// <exception cref="ArgumentException">The location or an option is invalid.</exception>
    /// <exception cref="BackupException">The backup is missing or corrupt, or needs another key.</exception>
    /// <exception cref="InvalidOperationException">The services have no node, or a grain class cannot be hosted.</exception>
    /// <exception cref="TimeoutException">The code of a workflow does not return.</exception>
    public static async Task<RehearsalReport> RunAsync(
        IServiceProvider services, string backup, RehearsalOptions? options = null, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(backup);
        options ??= new RehearsalOptions();
        if (options.Sample is not (> 0 and <= 1))
            throw new ArgumentException($"The sample is {options.Sample}; expected a fraction above 0 and at most 1.", nameof(options));
        var kinds = services.GetService<HostedKinds>()
            ?? throw new InvalidOperationException("The services have no grains to rehearse. Call AddActorCluster on them.");

        // A call from a constructor would otherwise start the node, with the settings of the real cluster.
        services.GetService<NodeLifetime>()?.CancelStart();
        await kinds.AddClassesAsync().ConfigureAwait(false);
        var place = BackupTarget.Open(backup, options.BackupKey);
        using (place as IDisposable)
        {
            var point = await BackupPoint.OpenAsync(place, at: null, ct).ConfigureAwait(false);
            await using var walk = new BackupWalk(point, kinds, options);
            return await walk.RunAsync(ct).ConfigureAwait(false);
        }
    }
}

/// <summary>The options of a <see cref="Rehearsal"/>.</summary>
public sealed record RehearsalOptions
{
    /// <summary>Gets the fraction of the grains that are checked, such as 0.01. The same fraction always selects the same identities.</summary>
    public double Sample { get; init; } = 1;

    /// <summary>Gets the kinds that are not checked, such as those of another application in the same cluster.</summary>
    public IReadOnlyCollection<string> SkippedKinds { get; init; } = [];

    /// <summary>Gets the path of the key file of an encrypted backup, or null if the backup is not encrypted.</summary>
    public string? BackupKey { get; init; }

    /// <summary>Gets the receiver of progress reports, or null.</summary>
    public IProgress<BackupProgress>? Progress { get; init; }
}
