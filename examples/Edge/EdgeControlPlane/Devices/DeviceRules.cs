namespace EdgeControlPlane;

/// <summary>The validation rules for device requests.</summary>
public static class DeviceRules
{
    public const int MaxRecords = 1000;
    const int MaxPayload = 4096;

    public static Problems Check(this RegisterDevice device) => new Problems()
        .Text("device_name", device.DeviceName, 255)
        .Text("device_type", device.DeviceType, 100)
        .Text("location", device.Location, 255);

    public static Problems Check(this TelemetryBatch batch) => new Problems()
        .If(!Rules.IsName(batch.DeviceId), "device_id", "is not a valid device id")
        .If(batch.Records is null or { Count: 0 }, "records", "are missing")
        .If(batch.Records?.Count > MaxRecords, "records", $"has {batch.Records?.Count} entries; {MaxRecords} are allowed")
        .Range("pending", batch.Pending, 0, int.MaxValue);

    public static Problems Check(this NewCommand command) => new Problems()
        .Text("command_type", command.CommandType, 100)
        .If(command.Payload?.GetRawText().Length > MaxPayload, "payload", $"has more than {MaxPayload} characters");

    public static Problems Check(this CommandAck ack) => new Problems()
        .If(ack.Success is null, "success", "is missing")
        .If(ack.Result?.Length > MaxPayload, "result", $"has more than {MaxPayload} characters");

    public static Problems Check(this SetDeviceConfig config, string key) => new Problems()
        .If(!Rules.IsName(key), "config_key", "is not a valid name; use at most 100 letters, digits and _ . -")
        .If(config.ConfigValue is null, "config_value", "is missing")
        .If(config.ConfigValue?.Length > MaxPayload, "config_value", $"has more than {MaxPayload} characters");
}
