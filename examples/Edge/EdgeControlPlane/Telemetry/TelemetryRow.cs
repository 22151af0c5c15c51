using System.Globalization;

namespace EdgeControlPlane;

/// <summary>
/// A device's records that were stored together and measured in the same ten-minute slot. Records are grouped because a row costs much more than a
/// record in it.
/// </summary>
/// <param name="DeviceId">The device that measured the records.</param>
/// <param name="Place">The sort key: the slot, followed by a suffix that orders the rows within it.</param>
/// <param name="Records">The records as encoded by <see cref="Pack"/>.</param>
/// <param name="GoesAt">The row's expiry time.</param>
public sealed record TelemetryRow(string DeviceId, string Place, byte[] Records, long GoesAt)
{
    /// <summary>The maximum number of records per row. A record takes less than 450 bytes, and a table item holds at most 400 KB.</summary>
    public const int MaxRecords = 500;

    const long SlotTicks = 10 * TimeSpan.TicksPerMinute;

    /// <summary>Returns the slot of a timestamp as text that sorts chronologically.</summary>
    public static string SlotOf(DateTimeOffset time) =>
        new DateTime(time.UtcTicks - (time.UtcTicks % SlotTicks)).ToString("s", CultureInfo.InvariantCulture);

    /// <summary>Encodes records without a header, so that encoded sequences can be concatenated.</summary>
    public static byte[] Pack(IEnumerable<TelemetryRecord> records)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (var record in records)
        {
            writer.Write(record.SensorId);
            writer.Write(record.Timestamp.Ticks);
            writer.Write((short)record.Timestamp.TotalOffsetMinutes);
            writer.Write(record.DataType);
            writer.Write(record.Value!.Value);
            writer.Write(record.Unit is not null);
            if (record.Unit is not null) writer.Write(record.Unit);
            writer.Write7BitEncodedInt(record.Version);
        }

        return bytes.ToArray();
    }

    public static IEnumerable<TelemetryRecord> Unpack(byte[] records)
    {
        using var reader = new BinaryReader(new MemoryStream(records));
        while (reader.BaseStream.Position < records.Length)
        {
            yield return new TelemetryRecord(
                SensorId: reader.ReadString(),
                Timestamp: new DateTimeOffset(reader.ReadInt64(), TimeSpan.FromMinutes(reader.ReadInt16())),
                DataType: reader.ReadString(),
                Value: reader.ReadDouble(),
                Unit: reader.ReadBoolean() ? reader.ReadString() : null,
                Version: reader.Read7BitEncodedInt());
        }
    }
}
