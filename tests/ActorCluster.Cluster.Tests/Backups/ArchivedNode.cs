using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Membership;
using ActorCluster.Testing.Backups;

namespace ActorCluster.Cluster.Tests.Backups;

/// <summary>A node whose continuous backup gets a point whenever the test requests one.</summary>
sealed class ArchivedNode(InProcessCluster cluster, ActorClusterClient client) : IAsyncDisposable
{
    public ActorClusterClient Client => client;

    public ClusterNode Node => cluster.Nodes[0];

    public MemoryPlace Place { get; } = new();

    public Archive Archive => new(Place);

    public ArchiveWriter Writer { get => field ??= NewWriter(Place); set; }

    public static async Task<ArchivedNode> StartAsync(int partitions = 2, Action<ActorClusterOptions>? configure = null)
    {
        var cluster = await InProcessCluster.StartAsync(1, AddKinds, options =>
        {
            (options.Partitions, options.Keyspace) = (partitions, options.Keyspace with { TracksChanges = true });
            if (configure is null) options.DataDirectory = ActorClusterOptions.InMemory;
            else configure(options);
        });
        return new(cluster, await ActorClusterClient.ConnectAsync(cluster.Addresses, new() { RequestTimeout = WaitTimeout }));
    }

    public ArchiveWriter NewWriter(IArchivePlace place) => new(new Archive(place), Node.NewCaller(), Node.Membership.ClusterId, TimeSpan.FromDays(1));

    /// <summary>Adds a point if anything has changed, and returns a time that selects it and no later one.</summary>
    public async Task<ulong> PointAsync()
    {
        await UntilAsync(() => Record.ExceptionAsync(() => Writer.WritePointAsync(Capabilities.Current, default)), error => error is null);
        await Writer.CompactAsync(WaitTimeout, default);
        var elapsedMs = Writer.ElapsedMs;
        await UntilAsync(() => Writer.ElapsedMs > elapsedMs + 1);
        return Writer.RestorableMs;
    }

    /// <summary>Reads the newest point back once, and returns what is damaged.</summary>
    public async Task<List<string>> VerifyAsync()
    {
        List<string> found = [];
        await new ArchiveVerifier(Archive, Writer, TimeProvider.System) { IsUnlimited = true, Found = found.Add }.RunPassAsync(default);
        return found;
    }

    /// <summary>Restores a backup, and returns false if that was interrupted at a report of its progress.</summary>
    public async Task<bool> TryRestoreAsync(IBackupPlace place, RestoreOptions options, int reports)
    {
        try
        {
            await client.Backups.RestoreWithOptionsAsync(place, options, new Interruption(reports));
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    public async Task RestartAsync()
    {
        await Node.StopAsync();
        cluster.Nodes[0] = await cluster.StartNodeAsync(0, AddKinds);
        await Node.Joined;
        Writer = NewWriter(Place);
    }

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await cluster.DisposeAsync();
    }

    static void AddKinds(GrainKinds kinds) => kinds.Add<TellerGrain>("teller");

    sealed class Interruption(int reports) : IProgress<BackupProgress>
    {
        int _reports;

        public void Report(BackupProgress value)
        {
            if (++_reports == reports) throw new OperationCanceledException();
        }
    }
}
