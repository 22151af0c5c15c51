namespace EdgeControlPlane;

/// <summary>One device. The identity is the device's ID. Calls for a device that does not exist are rejected or return null.</summary>
public interface IDevice : IGrain
{
    /// <param name="device">The device's details.</param>
    /// <param name="tokenHash">The hash of the token that the device uses from now on.</param>
    Task Register(RegisterDevice device, string tokenHash);

    /// <summary>Returns whether the token is valid for this device.</summary>
    Task<bool> Recognize(string tokenHash);

    [ReadOnly]
    Task<DeviceSync?> Show();

    /// <summary>Stores a batch of telemetry. Sending the same batch again is harmless.</summary>
    /// <returns>The result, or null if the token is not valid for this device.</returns>
    [Repeatable]
    Task<TelemetryReply?> Take(string tokenHash, TelemetryBatch batch);

    /// <summary>Returns the packed records that are acknowledged but not yet in the telemetry table.</summary>
    [ReadOnly]
    Task<byte[]> Recent();

    /// <summary>Moves the <see cref="Recent"/> records into their table.</summary>
    [Repeatable]
    Task StoreRecent();

    /// <summary>Queues a command for the device.</summary>
    Task<Command> Order(NewCommand command);

    /// <summary>Returns all commands that the device has not acknowledged, oldest first.</summary>
    Task<IReadOnlyList<Command>> HandOut();

    /// <returns>The command, or null if the device has no such command.</returns>
    [Repeatable]
    Task<Command?> Acknowledge(string commandId, CommandAck ack);

    Task<DeviceConfig> Configure(string key, string value);

    /// <summary>Returns the settings that changed after the given version, oldest change first.</summary>
    [ReadOnly]
    Task<IReadOnlyList<DeviceConfig>> Config(long above);

    /// <summary>Does nothing. Messages that an earlier version sent to this method may still be pending.</summary>
    Task List();
}

public sealed record DeviceState : TokenHolder
{
    /// <summary>The device's sync status, or null if the device does not exist.</summary>
    public DeviceSync? Sync { get; set; }

    /// <summary>The timestamp of the newest accepted record. Later records cannot conflict with stored ones.</summary>
    public DateTimeOffset NewestRecord { get; set; }

    /// <summary>Buffers small batches until they are written as one row. The state is committed anyway and is as durable as a table.</summary>
    public byte[] Recent { get; set; } = [];

    /// <summary>The unacknowledged commands, oldest first. Acknowledged commands are in the commands table.</summary>
    public List<Command> Commands { get; init; } = [];

    public Dictionary<string, DeviceConfig> Config { get; init; } = [];
}
