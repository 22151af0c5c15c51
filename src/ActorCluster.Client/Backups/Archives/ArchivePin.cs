namespace ActorCluster.Client.Backups;

/// <summary>
/// Keeps retention from deleting the data of a point while it is read. A pin is a file that its owner replaces regularly, so that the pin of a killed
/// process expires without a comparison of clocks.
/// </summary>
sealed class ArchivePin : IAsyncDisposable
{
    public const string Prefix = "pin-";

    /// <summary>How long retention respects one file.</summary>
    public static readonly TimeSpan Life = TimeSpan.FromMinutes(30);

    readonly IArchivePlace _place;
    readonly ulong _point;
    readonly CancellationTokenSource _released = new();
    Task _renewing = Task.CompletedTask;
    string? _name;

    ArchivePin(IArchivePlace place, ulong point) => (_place, _point) = (place, point);

    /// <summary>Gets why the point is not protected, as with read-only credentials, or null.</summary>
    public string? Problem { get; private set; }

    /// <exception cref="BackupException">The point has expired.</exception>
    public static async Task<ArchivePin> CreateAsync(IArchivePlace place, ulong point, TimeProvider time, CancellationToken ct)
    {
        var pin = new ArchivePin(place, point);
        await pin.TryRenewAsync(ct);

        // Retention deletes points, then lists the pins, and then deletes data. So it sees this pin if the point still exists.
        if (!await place.ExistsAsync(Archive.NameOf(Archive.PointPrefix, point), ct))
        {
            await pin.DisposeAsync();
            throw new BackupException($"point {point} of {place} has just expired; choose a later time");
        }

        pin._renewing = pin.RenewAsync(time);
        return pin;
    }

    public async ValueTask DisposeAsync()
    {
        await _released.CancelAsync();
        await _renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await DeleteAsync(_name).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // A pin that stays expires.
        _released.Dispose();
    }

    async Task RenewAsync(TimeProvider time)
    {
        while (true)
        {
            await Task.Delay(Life / 6, time, _released.Token);
            await TryRenewAsync(_released.Token);
        }
    }

    async Task TryRenewAsync(CancellationToken ct)
    {
        var (name, previous) = ($"{Archive.NameOf(Prefix, _point)}-{Guid.NewGuid():N}", _name);
        try
        {
            await using (var file = await _place.CreateAsync(name, ct)) await file.WriteAsync("\n"u8.ToArray(), ct);
            _name = name;
            await DeleteAsync(previous);
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            Problem = e.Message;
        }
    }

    async Task DeleteAsync(string? name)
    {
        if (name is not null) await _place.DeleteAsync(name, CancellationToken.None);
    }
}
