using ActorCluster.Cli;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using Spectre.Console;

namespace ActorCluster.Cluster.Tests.Transfer.Rewinds;

/// <summary>A cluster with a continuous backup, to which a test deploys versions of its application.</summary>
sealed class DeployedCluster(Action<ActorClusterOptions>? configure, Action<GrainKinds>? more) : IAsyncDisposable
{
    InProcessCluster _cluster = null!;
    string _version = "1.0";

    public ActorClusterClient Client { get; private set; } = null!;

    public string Place { get; } = Directory.CreateTempSubdirectory("actorcluster-").FullName;

    /// <summary>Gets or sets what the operator types at a prompt, or null for a script.</summary>
    public string? Typed { get; set; }

    public static async Task<DeployedCluster> StartAsync(
        int nodes = 1, Action<ActorClusterOptions>? configure = null, Action<GrainKinds>? more = null)
    {
        var deployed = new DeployedCluster(configure, more);
        deployed._cluster = await InProcessCluster.StartAsync(nodes, deployed.AddKinds, deployed.Configure);
        deployed.Client = await ActorClusterClient.ConnectAsync(deployed._cluster.Addresses, new() { RequestTimeout = WaitTimeout });
        return deployed;
    }

    /// <summary>Restarts one node after the other with a version.</summary>
    public async Task DeployAsync(string version)
    {
        _version = version;
        for (var i = 0; i < _cluster.Nodes.Count; i++)
        {
            await _cluster.Nodes[i].DisposeAsync();
            _cluster.Nodes[i] = await _cluster.StartNodeAsync(i, AddKinds);
            await _cluster.Nodes[i].Joined.WaitAsync(WaitTimeout);
        }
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
        string[] arguments = ["--seeds", _cluster.Addresses[0], .. command.Split(' ')];
        using var input = new StringReader(Typed ?? "");
        var ctl = new ActorCtl(text, text, console, _ => null) { IsForPeople = false, CanPrompt = Typed is not null, Input = input };
        return (await ctl.RunAsync(arguments, Soon), text.ToString());
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await _cluster.DisposeAsync();
        Directory.Delete(Place, recursive: true);
    }

    void AddKinds(GrainKinds kinds)
    {
        kinds.Add<ShelfGrain>("shelf");
        more?.Invoke(kinds);
    }

    void Configure(ActorClusterOptions options)
    {
        options.ApplicationVersion = _version;
        options.BackupTo = Place;
        options.BackupInterval = TimeSpan.FromSeconds(1);
        configure?.Invoke(options);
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
