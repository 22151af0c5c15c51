namespace EdgeControlPlane;

/// <summary>One device, under its id. Who asks for one that there is not is refused, or gets null.</summary>
public interface IDevice : IGrain
{
    /// <param name="device">Who it is.</param>
    /// <param name="tokenHash">Of the token that it shows from now on.</param>
    Task Register(RegisterDevice device, string tokenHash);

    /// <summary>Whether a token is the device's own.</summary>
    Task<bool> Recognize(string tokenHash);

    [ReadOnly]
    Task<DeviceSync?> Show();

    /// <summary>Takes what the device has measured. The same batch again does no harm.</summary>
    /// <returns>Null: the token is not the device's.</returns>
    Task<TelemetryReply?> Take(string tokenHash, TelemetryBatch batch);

    /// <summary>Records that are acknowledged and not yet in their table, packed.</summary>
    [ReadOnly]
    Task<byte[]> Recent();

    /// <summary>Moves the <see cref="Recent"/> records into their table.</summary>
    Task StoreRecent();

    /// <summary>Gives the device something to do.</summary>
    Task<Command> Order(NewCommand command);

    /// <summary>All commands that the device has not acknowledged, the oldest first.</summary>
    Task<IReadOnlyList<Command>> HandOut();

    /// <returns>Null: the device has no such command.</returns>
    Task<Command?> Acknowledge(string commandId, CommandAck ack);

    Task<DeviceConfig> Configure(string key, string value);

    /// <summary>The settings that have changed since a version, the oldest change first.</summary>
    [ReadOnly]
    Task<IReadOnlyList<DeviceConfig>> Config(long above);

    /// <summary>Shows the device in the table of devices.</summary>
    Task List();
}

public sealed record DeviceState : TokenHolder
{
    /// <summary>Null: there is no such device.</summary>
    public DeviceSync? Sync { get; set; }

    /// <summary>Of the newest record that was taken: later ones can be in no one's way.</summary>
    public DateTimeOffset NewestRecord { get; set; }

    /// <summary>Small batches wait here for one row: the state is committed anyway, and is as safe as a table.</summary>
    public byte[] Recent { get; set; } = [];

    /// <summary>Those that are not acknowledged, the oldest first. The others are in their table.</summary>
    public List<Command> Commands { get; init; } = [];

    public Dictionary<string, DeviceConfig> Config { get; init; } = [];
}
