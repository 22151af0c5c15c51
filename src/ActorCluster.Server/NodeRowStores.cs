using ActorCluster.Client.Hosting;
using ActorCluster.Features;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Storage;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.TableStore;
using Microsoft.Extensions.Logging;

namespace ActorCluster;

/// <summary>Owns the row stores of this node's partitions: in memory, or in databases whose files are shared with snapshots.</summary>
sealed partial class NodeRowStores : IDisposable
{
    const string DirectoryName = "rows";

    /// <summary>The file to try a hard link on. Every data directory has it.</summary>
    const string LinkedName = "identity";
    const long MiB = 1024 * 1024;

    readonly IRowStoreFactory? _disk;
    readonly bool _tablesOnDisk;
    readonly bool _keysOnDisk;
    readonly bool _grainsOnDisk;
    readonly string? _libraryWarning;

    /// <param name="options">The node's settings.</param>
    /// <param name="setup">The node's disk, row engine and loggers.</param>
    /// <param name="memory">The node's memory budget.</param>
    /// <param name="member">The owner of the node's snapshots, whose files are read here.</param>
    /// <param name="fail">Called when the node must stop.</param>
    /// <exception cref="InvalidOperationException">The engine of existing row files is not available, or the disk cannot hold any.</exception>
    public NodeRowStores(ActorClusterOptions options, ClusterNodeSetup setup, MemoryBudget memory, MembershipHost member, Action<Exception> fail)
    {
        var cacheBytes = options.CacheMegabytes == 0 ? memory.Cache : options.CacheMegabytes * MiB;
        MostRecentBytes = cacheBytes / 4;
        if (options.IsInMemory || !setup.Files.IsOfSystem) return;
        var hasFiles = member.Recovered.Any(group => group.Snapshot is { FilesBytes: > 0 });
        if (setup.RowEngine is not { } engine)
        {
            var package = OptionalPackage.RocksDb.Name;
            if (hasFiles) throw SnapshotsUnreadable($"The application does not reference the package {package}", options);
            LogNoEngine(setup.Loggers.CreateLogger<ClusterNode>(), options.Name, package);
            return;
        }

        var wantsDisk = options.TablesOn == StatePlace.Disk || options.KeysOn == StatePlace.Disk || options.GrainsOn == StatePlace.Disk;
        if ((hasFiles || wantsDisk) && engine.Check() is { } problem)
        {
            if (hasFiles) throw SnapshotsUnreadable(problem, options);
            _libraryWarning = $"{problem}, so the node keeps all data in memory, in addition to its log and snapshots, "
                + $"and rejects writes at {memory.State.Limit / MiB} MiB, whatever the size of its disk. "
                + "Deploy the library and restart the node, or set TablesOn, KeysOn and GrainsOn to memory";
            return;
        }

        // The first snapshot with row files would fail, and so would every start after it.
        if (wantsDisk && engine.CheckLinks(Path.Combine(options.DataDirectory, LinkedName)) is { } error)
        {
            throw StartErrors.Mark(new InvalidOperationException(
                $"The file system of {options.DataDirectory} does not allow hard links ({error}), which data on disk needs. "
                + "Put DataDirectory on a local file system such as ext4, XFS or NTFS, or set TablesOn, KeysOn and GrainsOn to memory."));
        }

        var snapshots = member.Snapshots;
        (_tablesOnDisk, _keysOnDisk, _grainsOnDisk) =
            (options.TablesOn == StatePlace.Disk, options.KeysOn == StatePlace.Disk, options.GrainsOn == StatePlace.Disk);
        // Open the engine even if nothing is configured for disk, because existing snapshots may have row files.
        _disk = engine.Open(Path.Combine(options.DataDirectory, DirectoryName), cacheBytes, (group, damage) =>
        {
            snapshots.Doubt(group);
            fail(damage);
        });
        snapshots.Whole = (group, content, folders) => new WholeSnapshot(
            content, folders, [new TablePart(_disk.NewStore(group)), new GrainStatePart(_disk.NewStore(group))], _disk.NewStore(group));
        snapshots.VerifyFolder = _disk.Verify;
        if (wantsDisk) snapshots.Unpacker = Unpacker;
    }

    /// <summary>Gets the maximum bytes of rows that may wait in memory until a snapshot flushes them to files.</summary>
    public long MostRecentBytes { get; }

    /// <summary>Gets which data the node serves from disk.</summary>
    public (bool Grains, bool Keys, bool Tables) OnDisk => (_grainsOnDisk, _keysOnDisk, _tablesOnDisk);

    /// <summary>Gets the warning that rows stay in memory because RocksDB is not available.</summary>
    public NodeCondition LibraryMissing => new("native_library_missing", _ => _libraryWarning);

    /// <summary>Creates the parts of a partition other than keys and grains.</summary>
    public IReadOnlyList<IPartitionPart> Parts(GroupId group) => [new TablePart(NewStore(group, _tablesOnDisk))];

    /// <summary>Creates the store for a partition's keys, or returns null if they are kept in memory.</summary>
    public IRowStore? Keys(GroupId group) => _keysOnDisk ? _disk!.NewStore(group) : null;

    /// <summary>Creates the store for a partition's grains.</summary>
    public IRowStore Grains(GroupId group) => NewStore(group, _grainsOnDisk);

    /// <inheritdoc cref="IRowStoreFactory.TryCloseReplacedFiles"/>
    public bool TryCloseReplacedFiles() => _disk?.TryCloseReplacedFiles() ?? true;

    public void Dispose() => _disk?.Dispose();

    SnapshotUnpacker? Unpacker(GroupId group)
    {
        if (group.Value < GroupId.FirstPartition) return null;
        List<IPartitionPart> parts = [.. _tablesOnDisk ? Parts(group) : []];
        if (_grainsOnDisk) parts.Add(new GrainStatePart(Grains(group)));
        return new SnapshotUnpacker(parts, Keys(group));
    }

    IRowStore NewStore(GroupId group, bool onDisk) => onDisk ? _disk!.NewStore(group) : new MemoryRowStore();

    static Exception SnapshotsUnreadable(string cause, ActorClusterOptions options) =>
        StartErrors.Mark(new InvalidOperationException($"{cause}. The snapshots in {options.DataDirectory} need it. Deploy it, and start again."));

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "{Name} serves tables from memory; writes are still durable in its log. For tables larger than memory, reference {Package}")]
    static partial void LogNoEngine(ILogger logger, string name, string package);
}
