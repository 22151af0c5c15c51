using System.Globalization;

namespace EdgeControlPlane;

/// <summary>The key of a device's record: a timestamp and a sensor. Records are listed in this order.</summary>
public readonly record struct RecordPlace(DateTimeOffset Time, string Sensor) : IComparable<RecordPlace>
{
    public static RecordPlace Of(TelemetryRecord record) => new(record.Timestamp, record.SensorId);

    /// <summary>Returns a key that sorts before all records with the given timestamp.</summary>
    public static RecordPlace Before(DateTimeOffset time) => new(time, "");

    /// <returns>The key, or null if the text is not in the format of <see cref="ToString"/>.</returns>
    public static RecordPlace? Read(string text) =>
        text.Split('/') is [var time, var sensor]
            && DateTimeOffset.TryParseExact(time, "O", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at)
            ? new RecordPlace(at, sensor)
            : null;

    public int CompareTo(RecordPlace other) => Time != other.Time ? Time.CompareTo(other.Time) : string.CompareOrdinal(Sensor, other.Sensor);

    /// <summary>Returns text that sorts in the same order as the keys.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Time.UtcDateTime:O}/{Sensor}");
}
