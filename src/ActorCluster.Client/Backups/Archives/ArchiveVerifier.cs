using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Reads the newest point again and again within a budget, because a file can be damaged long after it was written, and every later point would
/// depend on it. It runs concurrently with its writer.
/// </summary>
sealed class ArchiveVerifier(Archive archive, ArchiveWriter writer, TimeProvider time)
{
    /// <summary>The usual budget. A point that it cannot cover within <see cref="LongestPass"/> gets a higher one.</summary>
    const double BytesPerSecond = 2 * 1024 * 1024;

    /// <summary>What a request counts as at least, because cloud storage charges for each.</summary>
    const long RequestBytes = 256 * 1024;

    static readonly TimeSpan LongestPass = TimeSpan.FromDays(1);

    /// <summary>Gets whether passes ignore the budget.</summary>
    public bool IsUnlimited { get; init; }

    /// <summary>Gets or sets the callback for each damaged file that the newest point needs.</summary>
    public Action<string>? Found { get; set; }

    /// <summary>Gets when the last complete pass without damage began, or 0.</summary>
    public ulong VerifiedMs { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Verifies the newest point once, and has the writer replace what is damaged.</summary>
    public async Task RunPassAsync(CancellationToken ct)
    {
        if (writer.Newest is not { } point) return;
        var beganMs = (ulong)time.GetUtcNow().ToUnixTimeMilliseconds();
        var groups = LayerGroup.Of(point.Layers());
        var isIntact = true;

        // A point that nothing has ever read back does not count as restorable, so it must not wait for the budget.
        var read = IsUnlimited || !writer.IsVerified ? archive.Place.ReadAsync : Paced(point);

        // Deployments interrupt long passes, so each one begins elsewhere.
        var start = (int)(beganMs % (ulong)Math.Max(1, groups.Count));
        foreach (var group in groups.Skip(start).Concat(groups.Take(start)))
        {
            // Retention may have deleted a layer that the writer has merged or replaced since the pass began.
            var damaged = (await group.FindDamageAsync(read, ct)).FindAll(writer.TryReport);
            foreach (var problem in damaged.Select(damage => damage.Problem).Distinct()) Found?.Invoke(problem);
            isIntact &= damaged.Count == 0;
        }

        writer.NoteVerified();
        if (isIntact) VerifiedMs = beganMs;
    }

    ReadRange Paced(ArchivePoint point)
    {
        var bytesPerSecond = Math.Max(BytesPerSecond, point.Bytes() / LongestPass.TotalSeconds);
        return async (name, offset, buffer, ct) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(Math.Max(buffer.Length, RequestBytes) / bytesPerSecond), time, ct);
            await archive.Place.ReadAsync(name, offset, buffer, ct);
        };
    }
}
