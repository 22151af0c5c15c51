using System.Globalization;
using ActorCluster.Protocol.Backup;
using Google.Protobuf;

namespace ActorCluster.Client.Backups;

/// <summary>The files of a continuous backup: its owner, its numbered points and their data (docs/internals/backups.md).</summary>
sealed class Archive(IArchivePlace place)
{
    public const string OwnerName = "archive.json";
    public const string PointPrefix = "point-";
    public const string DataPrefix = "data-";

    /// <summary>The format version. It continues the versions of manual backups.</summary>
    public const uint Format = 3;

    public const string UnknownOwner = "(unknown)";

    const int Digits = 12;

    public IArchivePlace Place => place;

    /// <summary>Returns the archive at a location, or null if it has none.</summary>
    public static async Task<Archive?> FindAsync(IBackupPlace place, CancellationToken ct)
    {
        if (place is not IArchivePlace files) return null;
        var archive = new Archive(files);
        if (await place.ExistsAsync(OwnerName, ct)) return archive;
        return await place.ExistsAsync(BackupClient.ManifestName, ct) || await archive.RangeAsync(ct) is null ? null : archive;
    }

    public static string NameOf(string prefix, ulong number) => prefix + number.ToString(CultureInfo.InvariantCulture).PadLeft(Digits, '0');

    /// <summary>Returns the number that follows the prefix of a file name, or null if the file is not one of an archive.</summary>
    public static ulong? NumberOf(string prefix, string name) =>
        name.StartsWith(prefix, StringComparison.Ordinal) && name.Length >= prefix.Length + Digits
        && ulong.TryParse(name.AsSpan(prefix.Length, Digits), NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0
            ? number
            : null;

    /// <summary>Reads the owner, which is unknown if its file is missing or corrupt. No point depends on that file.</summary>
    /// <exception cref="BackupException">The file has an unknown format.</exception>
    public async Task<BackupManifest> ReadOwnerAsync(CancellationToken ct)
    {
        var unknown = new BackupManifest { Format = Format, ClusterId = UnknownOwner };
        try
        {
            return await place.ExistsAsync(OwnerName, ct) ? await ManifestFile.ReadAsync(place, OwnerName, [Format], ct) : unknown;
        }
        catch (BackupException e) when (ManifestFile.IsCorruption(e.InnerException))
        {
            return unknown;
        }
    }

    /// <summary>Returns the cluster whose archive or manual backup the location holds, or null if it holds neither.</summary>
    public async Task<string?> FindOwnerAsync(CancellationToken ct)
    {
        try
        {
            if (await place.ExistsAsync(OwnerName, ct)) return (await ReadOwnerAsync(ct)).ClusterId;
            if (await place.ExistsAsync(BackupClient.ManifestName, ct)) return (await BackupPoint.OpenAsync(place, at: null, ct)).Manifest.ClusterId;
        }
        catch (BackupException e) when (ManifestFile.IsCorruption(e.InnerException))
        {
            return UnknownOwner;
        }

        return await RangeAsync(ct) is null ? null : UnknownOwner;
    }

    /// <summary>Makes a cluster the owner of an unused location, or checks that it is the owner.</summary>
    /// <returns>Null, or the problem if the location holds another backup or has lost an archive that must exist.</returns>
    public async Task<string?> ClaimAsync(string clusterId, bool mustExist, CancellationToken ct)
    {
        const string advice = "set BackupTo to a new, empty location";
        if (await FindOwnerAsync(ct) is not { } ownerId)
        {
            // The mount point of a lost volume looks like an unused folder.
            if (mustExist) return $"the archive in {place} has disappeared, or this node does not share it; reconnect it, or {advice}";
            await CreateOwnerAsync(clusterId, ct);
            return await ClaimAsync(clusterId, mustExist: true, ct);
        }

        if (await place.ExistsAsync(BackupClient.ManifestName, ct)) return $"{place} contains a manual backup; {advice}";
        if (ownerId == UnknownOwner) return $"{place} contains a backup, but {OwnerName} is missing or corrupt; keep it for restores, and {advice}";
        return ownerId == clusterId ? null : $"{place} belongs to cluster {ownerId}, not to this cluster {clusterId}; {advice}";
    }

    /// <summary>Replaces a missing or corrupt file of the owner, if the archive still has a point that the cluster knows as its own.</summary>
    /// <returns>Whether the file was replaced.</returns>
    public async Task<bool> TryRepairOwnerAsync(string clusterId, ArchivePoint known, CancellationToken ct)
    {
        if (await FindOwnerAsync(ct) != UnknownOwner || !known.Equals((await ReadAsync(known.Number, ct)).Point)) return false;
        await place.DeleteAsync(OwnerName, ct);
        return await CreateOwnerAsync(clusterId, ct);
    }

    /// <summary>Returns the numbers of the oldest and the newest point, or null if there is no point.</summary>
    public async Task<(ulong First, ulong Last)?> RangeAsync(CancellationToken ct)
    {
        var (first, last) = (ulong.MaxValue, 0UL);
        await foreach (var name in place.ListAsync(PointPrefix, ct))
        {
            if (name.Length == PointPrefix.Length + Digits && NumberOf(PointPrefix, name) is { } number)
                (first, last) = (Math.Min(first, number), Math.Max(last, number));
        }

        return last == 0 ? null : (first, last);
    }

    /// <exception cref="BackupException">There is no point.</exception>
    public async Task<(ulong First, ulong Last)> RequireRangeAsync(CancellationToken ct) =>
        await RangeAsync(ct) ?? throw new BackupException($"{place} has no restorable point yet");

    /// <returns>False if another writer has written a point with this number.</returns>
    public ValueTask<bool> TryWriteAsync(ArchivePoint point, CancellationToken ct) => TryWriteAsync(NameOf(PointPrefix, point.Number), point, ct);

    /// <summary>Creates a file that holds one message, unless it exists.</summary>
    public ValueTask<bool> TryWriteAsync(string name, IMessage message, CancellationToken ct)
    {
        var block = ArchiveBlocks.Compress(message.ToByteArray());
        byte[] content = [.. block, .. BlockHandle.Encode(block)];
        return place.TryCreateAsync(name, content, ct);
    }

    /// <summary>Reads a file that holds one message. <see cref="DamageOf"/> describes the errors.</summary>
    public async Task<T> ReadAsync<T>(string name, MessageParser<T> parser, CancellationToken ct) where T : IMessage<T>
    {
        using var content = new MemoryStream();
        await using (var file = await place.OpenAsync(name, ct)) await file.CopyToAsync(content, ct);
        var bytes = content.ToArray();
        if (ChunkHeader.DescribeMissingKey(name, bytes) is { } encrypted) throw new InvalidDataException(encrypted);
        var checksum = BlockHandle.AtEndOf(bytes).Checksum;
        return parser.ParseFrom(ArchiveBlocks.Decompress(bytes.AsSpan(..^BlockHandle.Bytes), checksum));
    }

    /// <summary>Returns a point, or a description of what is wrong with its file.</summary>
    public async Task<(ArchivePoint? Point, string? Damage)> ReadAsync(ulong number, CancellationToken ct)
    {
        var name = NameOf(PointPrefix, number);
        try
        {
            var point = await ReadAsync(name, ArchivePoint.Parser, ct);
            return point.Number == number ? (point, null) : (null, $"{name} is corrupt: it contains point {point.Number}");
        }
        catch (Exception e) when (DamageOf(name, e) is { } damage)
        {
            return (null, damage);
        }
    }

    /// <summary>Describes an error that shows a file to be missing or corrupt. Returns null for others, such as an outage.</summary>
    public static string? DamageOf(string name, Exception? error) => error switch
    {
        FileNotFoundException => $"{name} is missing",
        EndOfStreamException => $"{name} is truncated",
        InvalidDataException when error.Message.StartsWith($"{name} is ", StringComparison.Ordinal) => error.Message,
        InvalidDataException or InvalidProtocolBufferException => $"{name} is corrupt: {error.Message}",
        _ => null,
    };

    /// <summary>Returns the newest readable point in a range, or null.</summary>
    public async Task<ArchivePoint?> NewestAsync(ulong first, ulong last, CancellationToken ct)
    {
        for (var number = last; number >= first; number--)
            if ((await ReadAsync(number, ct)).Point is { } point) return point;
        return null;
    }

    /// <summary>Returns the oldest readable point in a range, or null.</summary>
    public async Task<ArchivePoint?> OldestAsync(ulong first, ulong last, CancellationToken ct)
    {
        for (var number = first; number <= last; number++)
            if ((await ReadAsync(number, ct)).Point is { } point) return point;
        return null;
    }

    /// <summary>Returns the last readable point that meets a condition, which holds for all points before it too, or null.</summary>
    public async Task<ArchivePoint?> SearchAsync(ulong first, ulong last, Func<ArchivePoint, bool> condition, CancellationToken ct)
    {
        ArchivePoint? found = null;
        while (first <= last)
        {
            var middle = first + ((last - first) / 2);
            var point = await NewestAsync(first, middle, ct);
            if (point is null || condition(point)) (found, first) = (point ?? found, middle + 1);
            else last = point.Number - 1;
        }

        return found;
    }

    /// <summary>Returns the last point at or before a time. It never silently falls back to an earlier point.</summary>
    /// <exception cref="BackupException">There is no such point, or it may be a damaged one.</exception>
    public async Task<ArchivePoint> PointAtAsync(DateTimeOffset? at, CancellationToken ct)
    {
        var (first, last) = await RequireRangeAsync(ct);
        var atMs = at is { } time ? (ulong)Math.Max(0, time.ToUnixTimeMilliseconds()) : ulong.MaxValue;
        ArchivePoint? found = null;
        // Each time the cluster's clock was set back, a new ordered run of points began.
        for (var end = last; found is null && await NewestAsync(first, end, ct) is { } newest;)
        {
            var start = Math.Clamp(newest.OrderedFrom, first, newest.Number);
            found = newest.TakenMs <= atMs ? newest : await SearchAsync(start, newest.Number, point => point.TakenMs <= atMs, ct);
            end = start - 1;
        }

        if (found is not null && (found.Number == last || found.TakenMs == atMs)) return found;
        var (next, damage) = await ReadAsync(found is null ? first : found.Number + 1, ct);
        if (next is null) throw new BackupException($"{damage}; 'actorctl backup verify' lists the points that remain restorable");
        return found ?? throw new BackupException(
            $"{place} has no point at or before {BackupPoint.Format(atMs)}; its oldest point is {BackupPoint.Format(next.TakenMs)}");
    }

    ValueTask<bool> CreateOwnerAsync(string clusterId, CancellationToken ct)
    {
        var owner = new BackupManifest { Format = Format, ClusterId = clusterId, Version = ManifestFile.ProgramVersion };
        return place.TryCreateAsync(OwnerName, ManifestFile.Encode(owner), ct);
    }
}
