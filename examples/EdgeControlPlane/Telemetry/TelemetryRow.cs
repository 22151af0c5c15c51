using System.Globalization;

namespace EdgeControlPlane;

/// <summary>
/// Records of a device that were stored together and measured within the same ten minutes, its slot. A row costs much more than a record in it.
/// </summary>
/// <param name="DeviceId">Whose they are.</param>
/// <param name="Place">The slot, then what orders the rows of a slot.</param>
/// <param name="Records">As <see cref="Pack"/> writes them.</param>
/// <param name="GoesAt">When it expires.</param>
public sealed record TelemetryRow(string DeviceId, string Place, byte[] Records, long GoesAt)
{
    /// <summary>A record has less than 450 bytes, and an item of a table 400 KB at most.</summary>
    public const int MaxRecords = 500;

    const long SlotTicks = 10 * TimeSpan.TicksPerMinute;

    /// <summary>As text that is ordered as the times are.</summary>
    public static string SlotOf(DateTimeOffset time) =>
        new DateTime(time.UtcTicks - (time.UtcTicks % SlotTicks)).ToString("s", CultureInfo.InvariantCulture);

    /// <summary>There is no header: packed records can be appended to packed records.</summary>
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
            writer.Write(record.Value);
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
