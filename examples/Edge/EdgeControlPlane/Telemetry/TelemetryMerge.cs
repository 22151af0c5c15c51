using System.Globalization;

namespace EdgeControlPlane;

/// <summary>
/// Merges new records with stored ones. For the same sensor and timestamp, the higher version wins and the overwritten record is reported as a
/// conflict. This is pure logic without I/O.
/// </summary>
public sealed class TelemetryMerge
{
    const int LongestText = 50;

    readonly string _device;
    readonly DateTimeOffset _now;
    readonly Dictionary<RecordPlace, TelemetryRecord> _present;
    readonly Dictionary<RecordPlace, TelemetryRecord> _written = [];
    readonly List<ConflictRow> _conflicts = [];
    readonly Dictionary<string, string> _errors = [];

    /// <param name="device">The device that measured the records.</param>
    /// <param name="present">The stored records with the same keys.</param>
    /// <param name="records">The new records.</param>
    /// <param name="now">The time at which the records arrived.</param>
    public TelemetryMerge(string device, IEnumerable<TelemetryRecord> present, IReadOnlyList<TelemetryRecord> records, DateTimeOffset now)
    {
        (_device, _now, _present) = (device, now, present.ToDictionary(RecordPlace.Of));
        for (var i = 0; i < records.Count; i++)
            if ((ProblemOf(records[i]) ?? Add(records[i])) is { } problem) _errors[i.ToString(CultureInfo.InvariantCulture)] = problem;
        Reply = new TelemetryReply(_errors.Count == 0, records.Count - _errors.Count, _errors.Count, _errors.Count == 0 ? null : _errors);
    }

    public IReadOnlyCollection<TelemetryRecord> Written => _written.Values;

    public IReadOnlyList<ConflictRow> Conflicts => _conflicts;

    public TelemetryReply Reply { get; }

    /// <returns>The validation error, or null if the record is valid.</returns>
    public static string? ProblemOf(TelemetryRecord? record) => record switch
    {
        null => "is missing",
        _ when !Rules.IsName(record.SensorId) => "sensor_id is not a valid name; use at most 100 letters, digits and _ . -",
        { Timestamp.Ticks: 0 } => "timestamp is missing",
        { DataType: null or "" or { Length: > LongestText } } => $"data_type must have 1 to {LongestText} characters",
        { Unit.Length: > LongestText } => $"unit has more than {LongestText} characters",
        { Value: null } => "value is missing",
        { Value: { } value } when Math.Abs(value) is not (0 or (>= 1e-130 and < 1e126)) =>
            "value is outside the range that tables can store: 1e-130 to below 1e126",
        { Version: < 1 } => "version must be at least 1",
        _ => null,
    };

    string? Add(TelemetryRecord record)
    {
        var place = RecordPlace.Of(record);
        if (_present.TryGetValue(place, out var there))
        {
            if (there == record) return null;
            if (there.Version >= record.Version) return $"version {there.Version} of the record already exists";
            var conflict = new TelemetryConflict(there, record, _now);
            _conflicts.Add(new ConflictRow(_device, $"{place}/{there.Version:D10}", conflict, DeviceTables.GoesAt(_now)));
        }

        _present[place] = _written[place] = record;
        return null;
    }
}
