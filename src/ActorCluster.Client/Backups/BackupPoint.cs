using System.Globalization;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Client.Backups;

/// <summary>The state of a cluster at one time: a manual backup, or a point of a continuous backup.</summary>
sealed class BackupPoint
{
    /// <summary>The longest time between a backup's last known state and a requested time that is accepted.</summary>
    public static readonly TimeSpan LongestGap = TimeSpan.FromMinutes(1);

    const int ReadAtOnce = 4;

    readonly IBackupPlace _place;
    readonly ArchivePoint? _point;
    ArchivedErasures _erasures = ArchivedErasures.None;

    BackupPoint(IBackupPlace place, BackupManifest manifest, ArchivePoint? point) => (_place, Manifest, _point) = (place, manifest, point);

    /// <summary>Gets the description. The parts of a continuous backup have no single file, and their sizes are the stored ones.</summary>
    public BackupManifest Manifest { get; }

    public DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds((long)Manifest.TakenMs);

    public bool IsContinuous => _point is not null;

    /// <summary>Gets the tokens that the cluster had, or null if the backup does not contain them.</summary>
    public AccessList? Tokens => _point?.Tokens;

    GrainReader Grains => field ??= new GrainReader(this);

    /// <summary>Opens the last point at or before a time, or the newest one, without the data that has been erased since.</summary>
    /// <exception cref="BackupException">The location has no such point.</exception>
    public static async Task<BackupPoint> OpenAsync(IBackupPlace place, DateTimeOffset? at, CancellationToken ct)
    {
        if (await place.ExistsAsync(BackupClient.ManifestName, ct))
        {
            var manual = await ManifestFile.ReadAsync(place, BackupClient.ManifestName, [ManifestFile.FirstFormat, ManifestFile.Format], ct);
            return at?.ToUnixTimeMilliseconds() < (long)manual.TakenMs
                ? throw new BackupException($"{place} has no point at or before {Format(at.Value)}; it was taken at {Format(manual.TakenMs)}")
                : new BackupPoint(place, manual, null);
        }

        var archive = await Archive.FindAsync(place, ct) ?? throw new BackupException(
            $"{place} does not contain a complete backup: {BackupClient.ManifestName} is missing, and so is {Archive.OwnerName}");
        var point = Of(archive, await archive.ReadOwnerAsync(ct), await archive.PointAtAsync(at, ct));
        point._erasures = await ArchivedErasures.ReadAsync(archive, point._point!, isNewest: at is null, ct);

        // The hash of the manifest identifies a restore, so one that release 0.8.0 has begun resumes only with this level.
        if (!point._erasures.IsEmpty) point.Manifest.Capability = Math.Max(point.Manifest.Capability, ArchivedErasures.Level);
        return point;
    }

    /// <summary>Opens a point that has been read from an archive.</summary>
    public static BackupPoint Of(Archive archive, BackupManifest owner, ArchivePoint point)
    {
        var manifest = owner.Clone();
        (manifest.TakenMs, manifest.Capability) = (point.TakenMs, point.Capability);
        manifest.Parts.Add(point.Chains.Select(chain => new BackupPart
        {
            Partition = chain.Partition,
            FirstHash = chain.FirstHash,
            LastHash = chain.LastHash,
            Bytes = (ulong)chain.Layers.Sum(layer => layer.Length),
        }));
        return new BackupPoint(archive.Place, manifest, point);
    }

    /// <summary>Returns until when the point is known to hold all writes. An idle cluster adds no points, so that can be much later.</summary>
    /// <param name="restorableMs">The time until which the archive held all writes before this point was opened, or 0.</param>
    /// <param name="ct">Cancels the read.</param>
    public async Task<DateTimeOffset> CurrentUntilAsync(ulong restorableMs, CancellationToken ct)
    {
        if (_point is null) return Time;
        var (next, _) = await new Archive((IArchivePlace)_place).ReadAsync(_point.Number + 1, ct);
        return DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Max(_point.TakenMs, next?.UnchangedUntilMs ?? restorableMs));
    }

    /// <summary>Protects the point from retention until the result is disposed. A manual backup needs no protection.</summary>
    /// <exception cref="BackupException">The point has expired.</exception>
    public async Task<ArchivePin?> PinAsync(TimeProvider time, CancellationToken ct) =>
        _point is null ? null : await ArchivePin.CreateAsync((IArchivePlace)_place, _point.Number, time, ct);

    public static string Format(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public static string Format(ulong unixMs) => Format(DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs));

    /// <summary>Reads the pieces of a partition, which are the same every time.</summary>
    /// <exception cref="BackupException">A file is missing or corrupt.</exception>
    public IAsyncEnumerable<PartitionSnapshot> PiecesAsync(BackupPart part, CancellationToken ct) => ChainOf(part, ArchivedErasures.None) is { } chain
        ? ArchivePieces.OfAsync(chain.ReadAsync([], ct), ct).Select(piece => _erasures.Apply(piece))
        : BackupReader.PiecesAsync(_place, part, ct);

    /// <summary>Reads several partitions concurrently, and passes their pieces to an action one at a time, each partition's in order.</summary>
    public async Task ForEachPieceAsync(Action<BackupPart, PartitionSnapshot> use, IProgress<BackupProgress>? progress, CancellationToken ct)
    {
        var (counter, gate) = (new ProgressCounter(progress, Manifest.Parts.Count), new Lock());
        var options = new ParallelOptions { MaxDegreeOfParallelism = ReadAtOnce, CancellationToken = ct };
        await Parallel.ForEachAsync(Manifest.Parts, options, async (part, token) =>
        {
            await foreach (var piece in PiecesAsync(part, token))
            {
                lock (gate)
                {
                    use(part, piece);
                    counter.Add(part.Partition, piece.CalculateSize());
                }
            }

            lock (gate) counter.Finish(part.Partition);
        });
    }

    /// <summary>Reads the grains of a kind that existed, by partition and identity. Each result is valid until the next one is requested.</summary>
    /// <param name="kind">The kind.</param>
    /// <param name="identities">The grains to read, or null for all.</param>
    /// <param name="ct">Cancels the enumeration.</param>
    public IAsyncEnumerable<ArchivedGrain> ReadGrainsAsync(string kind, IEnumerable<string>? identities, CancellationToken ct) =>
        Grains.ReadAsync(kind, identities, ct);

    /// <summary>Returns whether a grain has been erased since this point.</summary>
    public bool IsErased(string kind, string identity) => _erasures.IsErased(kind, identity);

    /// <summary>Returns a reader for the records of a partition, or null for a manual backup, which has no index.</summary>
    public ChainReader? ChainOf(BackupPart part) => ChainOf(part, _erasures);

    ChainReader? ChainOf(BackupPart part, ArchivedErasures erasures) => _point is null
        ? null
        : new ChainReader((IArchivePlace)_place, _point.Chains.First(chain => chain.Partition == part.Partition).Layers) { Erasures = erasures };
}
