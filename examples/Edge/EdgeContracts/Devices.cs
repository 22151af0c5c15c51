using System.Text.Json;

namespace Edge.Contracts;

/// <summary>POST /api/v1/devices/register.</summary>
public sealed record RegisterDevice(string DeviceName, string DeviceType, string Location);

/// <param name="DeviceId">The ID assigned to the device.</param>
/// <param name="Token">The token that the device sends with every request. The control plane does not store it and never shows it again.</param>
public sealed record RegisteredDevice(string DeviceId, string Token);

public sealed record DeviceInfo(string DeviceId, string DeviceName, string DeviceType, string Location, DateTimeOffset RegisteredAt);

public enum DeviceStatus
{
    Active,

    /// <summary>The device has not been seen for two minutes.</summary>
    Inactive,

    /// <summary>The device has not been seen for a day.</summary>
    Offline,
}

/// <summary>GET /api/v1/sync/status/{device}.</summary>
public sealed record DeviceSync
{
    public required DeviceInfo Device { get; init; }
    public DeviceStatus Status { get; init; }
    public DateTimeOffset LastSeenAt { get; init; }
    public DateTimeOffset? LastSyncAt { get; init; }

    /// <summary>Whether all records of the last batch were accepted, or null if there has been no batch.</summary>
    public bool? LastSyncSuccess { get; init; }

    /// <summary>The error for one of the rejected records.</summary>
    public string? LastError { get; init; }

    /// <summary>The number of unsent records that the device reported with its last batch.</summary>
    public int PendingRecordsCount { get; init; }
    public long TotalSyncedRecords { get; init; }

    /// <summary>The number of commands that are not yet acknowledged.</summary>
    public int OpenCommands { get; init; }

    /// <summary>The version of the most recently changed setting.</summary>
    public long ConfigVersion { get; init; }
}

/// <summary>POST /api/v1/sync/telemetry: at most 1,000 records.</summary>
/// <param name="DeviceId">The device that measured the records.</param>
/// <param name="Records">The records, from any sensors and times.</param>
/// <param name="Pending">The number of further records that the device still holds.</param>
public sealed record TelemetryBatch(string DeviceId, IReadOnlyList<TelemetryRecord> Records, int Pending = 0);

/// <summary>A sensor has one value at one time: of two, the higher version stays. A record without a value is rejected.</summary>
public sealed record TelemetryRecord(string SensorId, DateTimeOffset Timestamp, string DataType, double? Value, string? Unit = null, int Version = 1);

/// <param name="Success">Whether all records were accepted.</param>
/// <param name="Inserted">The number of new records plus duplicates of stored ones.</param>
/// <param name="Failed">The number of rejected records. <paramref name="Errors"/> gives the reasons by index in the batch.</param>
/// <param name="Errors">The errors, or null if no record was rejected.</param>
public sealed record TelemetryReply(bool Success, int Inserted, int Failed, IReadOnlyDictionary<string, string>? Errors = null);

/// <summary>A record that was overwritten by one with a higher version.</summary>
public sealed record TelemetryConflict(TelemetryRecord Overwritten, TelemetryRecord Kept, DateTimeOffset DetectedAt);

/// <summary>POST /api/v1/devices/{id}/commands.</summary>
public sealed record NewCommand(string CommandType, JsonElement? Payload = null);

/// <summary>POST /api/v1/sync/ack/{command}.</summary>
/// <param name="Success">Whether the device executed the command.</param>
/// <param name="Timestamp">The execution time by the device's clock, or null for now.</param>
/// <param name="Result">The command's result.</param>
public sealed record CommandAck(bool? Success, DateTimeOffset? Timestamp = null, string? Result = null);

/// <summary>PUT /api/v1/devices/{id}/config/{key}.</summary>
public sealed record SetDeviceConfig(string ConfigValue);

/// <summary>GET /api/v1/sync/config/{device}?above=VERSION.</summary>
/// <param name="ConfigKey">The setting's name.</param>
/// <param name="ConfigValue">The setting's value, which only the device interprets.</param>
/// <param name="Version">
/// Increases with every change to any of the device's settings, so the device can request those above the last version it knows.
/// </param>
public sealed record DeviceConfig(string ConfigKey, string ConfigValue, long Version);

public enum CommandStatus
{
    Pending,
    Delivered,
    Executed,
    Failed,
}

/// <summary>A command for a device. It is redelivered until it is acknowledged, and it is acknowledged only once.</summary>
public sealed record Command
{
    public required string CommandId { get; init; }
    public required string CommandType { get; init; }
    public JsonElement? Payload { get; init; }
    public CommandStatus Status { get; init; }
    public DateTimeOffset CreatedAt { get; init; }
    public DateTimeOffset? DeliveredAt { get; init; }
    public DateTimeOffset? ExecutedAt { get; init; }
    public string? Result { get; init; }
}
