using ActorCluster.Cli;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using Spectre.Console;

namespace ActorCluster.Cluster.Tests.Transfer.Rewinds;

/// <summary>A cluster with a continuous backup, to which a test deploys versions of its application.</summary>
sealed class Rollout(ClusterBuilder builder) : InProcessCluster(builder)
{
    public string Place => PathOf("backup");

    /// <summary>Gets or sets what the operator types at a prompt, or null for a script.</summary>
    public string? Typed { get; set; }

    public static Task<Rollout> StartAsync(int nodes = 1, Action<ActorClusterOptions>? configure = null, Action<GrainKinds>? more = null)
    {
        var rollout = new Rollout(new ClusterBuilder(nodes).Kinds((kinds => kinds.Add<ShelfGrain>("shelf")) + more).Connected());
        var place = Directory.CreateDirectory(rollout.Place).FullName;
        rollout.Builder = rollout.Builder
            .Options(options => (options.ApplicationVersion, options.BackupTo, options.BackupInterval) = ("1.0", place, TimeSpan.FromSeconds(1)))
            .Options(configure);
        return StartAsync(rollout);
    }

    /// <summary>Restarts one node after the other with a version.</summary>
    public async Task DeployAsync(string version)
    {
        Builder = Builder.Options(options => options.ApplicationVersion = version);
        for (var number = 0; number < Nodes.Count; number++) await RestartAsync(number);
    }

    /// <summary>Waits until the archive holds everything that was written, and returns the time.</summary>
    public async Task<string> BackedUpAsync()
    {
        var writtenMs = (ulong)TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        await UntilAsync(() => Client.Admin.MembersAsync(), members => members.Backup?.RestorableMs > writtenMs);
        return PointInTime.Format(TimeProvider.System.GetUtcNow());
    }

    /// <summary>Takes a manual backup that appears to have been taken some time ago.</summary>
    public async Task<(string Place, string Time)> StalledBackupAsync(TimeSpan age)
    {
        var place = Path.Combine(Place, "manual");
        var manifest = await Client.Backups.TakeAsync(new BackupFolder(place));
        manifest.TakenMs -= (ulong)age.TotalMilliseconds;
        await File.WriteAllBytesAsync(Path.Combine(place, BackupClient.ManifestName), ManifestFile.Encode(manifest));
        return (place, BackupPoint.Format(manifest.TakenMs));
    }

    /// <summary>Runs <c>actorctl grain</c>. The action runs after a rewind has examined its grains, and before it writes.</summary>
    public Task<(int Code, string Output)> RunAsync(string command, Func<Task>? whenSelected = null) =>
        ActorCtlAsync($"--timeout 120 grain {command}", whenSelected);

    public async Task<(int Code, string Output)> ActorCtlAsync(string command, Func<Task>? whenSelected = null)
    {
        using var text = new Terminal(whenSelected) { NewLine = "\n" };
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(text) });
        string[] arguments = ["--seeds", Address, .. command.Split(' ')];
        using var input = new StringReader(Typed ?? "");
        var ctl = new ActorCtl(text, text, console, _ => null) { IsForPeople = false, CanPrompt = Typed is not null, Input = input };
        return (await ctl.RunAsync(arguments, Soon), text.ToString());
    }

    sealed class Terminal(Func<Task>? whenSelected) : StringWriter
    {
        public override async Task WriteLineAsync(string? value)
        {
            await base.WriteLineAsync(value);
            if (whenSelected is not null && value?.EndsWith("are selected.", StringComparison.Ordinal) == true) await whenSelected();
        }
    }
}
