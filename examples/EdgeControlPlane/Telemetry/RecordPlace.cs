using System.Globalization;

namespace EdgeControlPlane;

/// <summary>What a device has one record for: a time and a sensor. Records are listed in this order.</summary>
public readonly record struct RecordPlace(DateTimeOffset Time, string Sensor) : IComparable<RecordPlace>
{
    public static RecordPlace Of(TelemetryRecord record) => new(record.Timestamp, record.SensorId);

    /// <summary>Before all records of a time.</summary>
    public static RecordPlace Before(DateTimeOffset time) => new(time, "");

    /// <returns>Null: <see cref="ToString"/> did not write it.</returns>
    public static RecordPlace? Read(string text) =>
        text.Split('/') is [var time, var sensor] && DateTimeOffset.TryParseExact(time, "O", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at)
            ? new RecordPlace(at, sensor)
            : null;

    public int CompareTo(RecordPlace other) => Time != other.Time ? Time.CompareTo(other.Time) : string.CompareOrdinal(Sensor, other.Sensor);

    /// <summary>Texts are ordered as their places are.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Time.UtcDateTime:O}/{Sensor}");
}
