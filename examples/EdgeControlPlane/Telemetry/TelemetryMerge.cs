using System.Globalization;

namespace EdgeControlPlane;

/// <summary>
/// Puts new records among those that are there: of two for one sensor and time the higher version stays, and what it overwrites is told. Nothing here
/// waits or fails.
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

    /// <param name="device">Whose records they are.</param>
    /// <param name="present">What is there at their places.</param>
    /// <param name="records">The new ones.</param>
    /// <param name="now">When they came.</param>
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

    /// <returns>Null: it is one.</returns>
    public static string? ProblemOf(TelemetryRecord? record) => record switch
    {
        null => "is missing",
        _ when !Rules.IsName(record.SensorId) => "sensor_id is no name: letters, digits and _ . - are allowed, 100 at most",
        { Timestamp.Ticks: 0 } => "timestamp is missing",
        { DataType: null or "" or { Length: > LongestText } } => $"data_type has 1 to {LongestText} characters",
        { Unit.Length: > LongestText } => $"unit has more than {LongestText} characters",
        _ when Math.Abs(record.Value) is not (0 or (>= 1e-130 and < 1e126)) => "value is beyond what tables keep: 1e-130 to below 1e126",
        { Version: < 1 } => "version is below 1",
        _ => null,
    };

    string? Add(TelemetryRecord record)
    {
        var place = RecordPlace.Of(record);
        if (_present.TryGetValue(place, out var there))
        {
            if (there == record) return null;
            if (there.Version >= record.Version) return $"version {there.Version} of it is there already";
            var conflict = new TelemetryConflict(there, record, _now);
            _conflicts.Add(new ConflictRow(_device, $"{place}/{there.Version:D10}", conflict, DeviceTables.GoesAt(_now)));
        }

        _present[place] = _written[place] = record;
        return null;
    }
}
