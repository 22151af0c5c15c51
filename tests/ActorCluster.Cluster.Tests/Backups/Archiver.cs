using ActorCluster.Client.Backups;
using ActorCluster.Membership;
using ActorCluster.Testing.Backups;

namespace ActorCluster.Cluster.Tests.Backups;

/// <summary>A node whose continuous backup gets a point whenever the test requests one.</summary>
sealed class Archiver(ClusterBuilder builder) : InProcessCluster(builder)
{
    public MemoryPlace Place { get; } = new();

    public Archive Archive => new(Place);

    public ArchiveWriter Writer { get => field ??= NewWriter(Place); set; }

    public static Task<Archiver> StartAsync(int partitions = 2, Action<ActorClusterOptions>? configure = null)
    {
        var builder = new ClusterBuilder().Partitions(partitions).Kinds(kinds => kinds.Add<TellerGrain>("teller")).Connected()
            .Options(options => options.Keyspace = options.Keyspace with { TracksChanges = true });
        return StartAsync(new Archiver(configure is null ? builder.InMemory() : builder.Options(configure)));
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
            await Client.Backups.RestoreWithOptionsAsync(place, options, new Interruption(reports));
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    public async Task RestartAsync()
    {
        await RestartAsync(0);
        Writer = NewWriter(Place);
    }

    sealed class Interruption(int reports) : IProgress<BackupProgress>
    {
        int _reports;

        public void Report(BackupProgress value)
        {
            if (++_reports == reports) throw new OperationCanceledException();
        }
    }
}
