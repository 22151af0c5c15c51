namespace EdgeControlPlane;

/// <summary>
/// The records of all devices. Rows are only added, each under a new key: a write that comes late or twice overwrites nothing. Who reads takes the
/// highest version of a record, and of equal ones the last row's. What the device's grain still has (<see cref="IDevice.Recent"/>) counts as the last row.
/// </summary>
public sealed class TelemetryStore(Table<TelemetryRow> rows)
{
    /// <summary>Slots that one search reads side by side.</summary>
    const int SlotsAtOnce = 16;

    /// <param name="device">Whose they are.</param>
    /// <param name="records">Of any times.</param>
    /// <param name="acknowledged">How many the device has had acknowledged: a turn that was superseded knows no higher number.</param>
    /// <param name="now">When they came.</param>
    public Task AddAsync(string device, IEnumerable<TelemetryRecord> records, long acknowledged, DateTimeOffset now) => rows.PutAllAsync(
    [
        .. from slot in records.GroupBy(record => TelemetryRow.SlotOf(record.Timestamp))
           from some in slot.Chunk(TelemetryRow.MaxRecords)
           let place = $"{slot.Key}/{acknowledged:x12}/{Guid.CreateVersion7(now):N}"
           select new TelemetryRow(device, place, TelemetryRow.Pack(some), DeviceTables.GoesAt(now)),
    ]);

    /// <summary>What a device has at these places.</summary>
    public async Task<IReadOnlyList<TelemetryRecord>> FindAsync(string device, byte[] recent, IEnumerable<RecordPlace> places)
    {
        List<TelemetryRecord> found = [];
        foreach (var slots in places.GroupBy(place => TelemetryRow.SlotOf(place.Time)).Chunk(SlotsAtOnce))
        {
            var reads = slots.Select(slot => ReadAsync(device, recent, slot.Key, slot.Key, slot.ToHashSet().Contains, int.MaxValue, CancellationToken.None));
            found.AddRange((await Task.WhenAll(reads)).SelectMany(records => records));
        }

        return found;
    }

    /// <param name="device">Whose they are.</param>
    /// <param name="recent">From its grain, asked before the table is: records move from there to here.</param>
    /// <param name="from">The first place.</param>
    /// <param name="until">Records of this time are left out, and later ones.</param>
    /// <param name="limit">Of the page.</param>
    /// <param name="ct">Ends it.</param>
    public async Task<Page<TelemetryRecord>> PageAsync(
        string device, byte[] recent, RecordPlace from, DateTimeOffset until, int limit, CancellationToken ct)
    {
        if (from.Time >= until) return new Page<TelemetryRecord>([], limit, null);
        var (first, last) = (TelemetryRow.SlotOf(from.Time), TelemetryRow.SlotOf(until));
        var found = await ReadAsync(device, recent, first, last, place => place.CompareTo(from) >= 0 && place.Time < until, limit + 1, ct);
        return new Page<TelemetryRecord>([.. found.Take(limit)], limit, found.Length > limit ? RecordPlace.Of(found[limit]).ToString() : null);
    }

    /// <summary>The first records that are wanted, in their order. Any row of a slot may have its first record, so slots are read to their ends.</summary>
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
