namespace EdgeControlPlane;

/// <summary>
/// Stores the records of all devices. Rows are append-only, each with a new key, so a late or duplicate write overwrites nothing. Readers take a
/// record's highest version and, among equal versions, the one in the last row. Records still buffered in the device's grain
/// (<see cref="IDevice.Recent"/>) count as the last row.
/// </summary>
public sealed class TelemetryStore(Table<TelemetryRow> rows)
{
    /// <summary>The number of slots that one lookup reads concurrently.</summary>
    const int SlotsAtOnce = 16;

    /// <param name="device">The device that measured the records.</param>
    /// <param name="records">The records, with any timestamps.</param>
    /// <param name="acknowledged">
    /// The number of records acknowledged to the device. It orders the rows, because a superseded turn never has a higher number.
    /// </param>
    /// <param name="now">The time at which the records arrived.</param>
    public Task AddAsync(string device, IEnumerable<TelemetryRecord> records, long acknowledged, DateTimeOffset now) => rows.PutAllAsync(
    [
        .. from slot in records.GroupBy(record => TelemetryRow.SlotOf(record.Timestamp))
           from some in slot.Chunk(TelemetryRow.MaxRecords)
           let place = $"{slot.Key}/{acknowledged:x12}/{Guid.CreateVersion7(now):N}"
           select new TelemetryRow(device, place, TelemetryRow.Pack(some), DeviceTables.GoesAt(now)),
    ]);

    /// <summary>Returns a device's records with the given keys.</summary>
    public async Task<IReadOnlyList<TelemetryRecord>> FindAsync(string device, byte[] recent, IEnumerable<RecordPlace> places)
    {
        List<TelemetryRecord> found = [];
        foreach (var slots in places.GroupBy(place => TelemetryRow.SlotOf(place.Time)).Chunk(SlotsAtOnce))
        {
            var reads = slots.Select(
                slot => ReadAsync(device, recent, slot.Key, slot.Key, slot.ToHashSet().Contains, int.MaxValue, CancellationToken.None));
            found.AddRange((await Task.WhenAll(reads)).SelectMany(records => records));
        }

        return found;
    }

    /// <param name="device">The device that measured the records.</param>
    /// <param name="recent">The records buffered in the grain. Read them before the table, because records move from the grain to the table.</param>
    /// <param name="from">The first key.</param>
    /// <param name="until">The exclusive upper bound on timestamps.</param>
    /// <param name="limit">The page size.</param>
    /// <param name="ct">Cancels the read.</param>
    public async Task<Page<TelemetryRecord>> PageAsync(
        string device, byte[] recent, RecordPlace from, DateTimeOffset until, int limit, CancellationToken ct)
    {
        if (from.Time >= until) return new Page<TelemetryRecord>([], limit, null);
        var (first, last) = (TelemetryRow.SlotOf(from.Time), TelemetryRow.SlotOf(until));
        var found = await ReadAsync(device, recent, first, last, place => place.CompareTo(from) >= 0 && place.Time < until, limit + 1, ct);
        return new Page<TelemetryRecord>([.. found.Take(limit)], limit, found.Length > limit ? RecordPlace.Of(found[limit]).ToString() : null);
    }

    /// <summary>
    /// Returns the first matching records in order. Any row of a slot may hold its earliest record, so each slot is read completely.
    /// </summary>
    async Task<TelemetryRecord[]> ReadAsync(
        string device, byte[] recent, string firstSlot, string lastSlot, Func<RecordPlace, bool> isWanted, int most, CancellationToken ct)
    {
        var found = new SortedList<RecordPlace, TelemetryRecord>();
        await foreach (var row in rows.QueryAsync(device, KeyRange.Between(firstSlot, $"{lastSlot}/~"), ct: ct))
        {
            if (found.Count == most && !row.Place.StartsWith(TelemetryRow.SlotOf(found.Keys[^1].Time), StringComparison.Ordinal)) break;
            Take(row.Records);
        }

        Take(recent);
        return [.. found.Values];

        void Take(byte[] records)
        {
            foreach (var record in TelemetryRow.Unpack(records))
            {
                var place = RecordPlace.Of(record);
                if (!isWanted(place) || found.GetValueOrDefault(place)?.Version > record.Version) continue;
                found[place] = record;
                if (found.Count > most) found.RemoveAt(most);
            }
        }
    }
}
