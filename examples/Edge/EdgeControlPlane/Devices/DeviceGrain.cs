using ActorCluster.Protocol;

namespace EdgeControlPlane;

/// <summary>
/// Manages one device, one call at a time. Data is in the grain's state or in a table before it is acknowledged, and retries are harmless.
/// </summary>
public sealed class DeviceGrain(TelemetryStore telemetry, Table<ConflictRow> conflicts, Table<CommandRow> commands) : Grain<DeviceState>, IDevice
{
    public const int MaxOpenCommands = 50;
    public const int MaxSettings = 100;

    /// <summary>The size limit of <see cref="DeviceState.Recent"/>, which every turn rewrites.</summary>
    public const int MaxRecentBytes = 2048;

    /// <summary>The period whose batches share one row.</summary>
    public static readonly TimeSpan Round = TimeSpan.FromMinutes(2);

    /// <summary>The time after which a silent device's last records are moved to the table, so that they expire like all others.</summary>
    public static readonly TimeSpan StoredWithin = TimeSpan.FromHours(1);

    /// <summary>The minimum interval between last-seen updates, so that frequent polling does not cause a write each time.</summary>
    static readonly TimeSpan SeenEvery = TimeSpan.FromMinutes(1);
    static readonly TimeSpan Silence = TimeSpan.FromMinutes(2);
    static readonly TimeSpan LongSilence = TimeSpan.FromDays(1);

    DeviceSync Sync
    {
        get => State.Sync ?? throw new GrainRefusedException($"there is no device {Identity}");
        set => State.Sync = value;
    }

    public Task Register(RegisterDevice device, string tokenHash)
    {
        State.Give(tokenHash);
        var info = new DeviceInfo(Identity, device.DeviceName, device.DeviceType, device.Location, Now);
        State.Sync ??= new DeviceSync { Device = info, LastSeenAt = Now }; // a retry only adds a token
        return Task.CompletedTask;
    }

    public Task<bool> Recognize(string tokenHash) => Task.FromResult(State.Sync is not null && State.Accept(tokenHash));

    public Task<DeviceSync?> Show() => Task.FromResult(State.Sync is not { } sync ? null : sync with
    {
        Status = StatusAfter(Now - sync.LastSeenAt),
        OpenCommands = State.Commands.Count,
    });

    public async Task<TelemetryReply?> Take(string tokenHash, TelemetryBatch batch)
    {
        if (!await Recognize(tokenHash)) return null;
        TelemetryRecord[] sound = [.. batch.Records.Where(r => TelemetryMerge.ProblemOf(r) is null)];
        // Usually all records are newer than the stored ones, so there is nothing to look up.
        var present = await telemetry.FindAsync(Identity, State.Recent, sound.Where(r => r.Timestamp <= State.NewestRecord).Select(RecordPlace.Of));
        var merge = new TelemetryMerge(Identity, present, batch.Records, Now);
        // Store the conflicts before the records that they describe are overwritten.
        await conflicts.PutAllAsync(merge.Conflicts);
        await KeepAsync(merge.Written);
        State.NewestRecord = sound.Select(r => r.Timestamp).Append(State.NewestRecord).Max();
        Sync = Sync with
        {
            LastSeenAt = Now,
            LastSyncAt = Now,
            LastSyncSuccess = merge.Reply.Success,
            LastError = merge.Reply.Errors?.Values.First(),
            PendingRecordsCount = batch.Pending,
            TotalSyncedRecords = Sync.TotalSyncedRecords + merge.Written.Count,
        };
        return merge.Reply;
    }

    public Task<byte[]> Recent() => Task.FromResult(State.Recent);

    public async Task StoreRecent()
    {
        await telemetry.AddAsync(Identity, TelemetryRow.Unpack(State.Recent), Sync.TotalSyncedRecords, Now);
        State.Recent = [];
    }

    public Task<Command> Order(NewCommand command)
    {
        var device = Sync.Device.DeviceName;
        if (State.Commands.Count == MaxOpenCommands) throw new GrainRefusedException($"{device} already has {MaxOpenCommands} pending commands");
        var id = Guid.CreateVersion7(Now).ToString("N"); // sorts by creation time
        State.Commands.Add(new Command { CommandId = id, CommandType = command.CommandType, Payload = command.Payload, CreatedAt = Now });
        return Task.FromResult(State.Commands[^1]);
    }

    public Task<IReadOnlyList<Command>> HandOut()
    {
        if (Now - Sync.LastSeenAt >= SeenEvery) Sync = Sync with { LastSeenAt = Now };
        for (var i = 0; i < State.Commands.Count; i++)
        {
            if (State.Commands[i].Status != CommandStatus.Pending) continue;
            State.Commands[i] = State.Commands[i] with { Status = CommandStatus.Delivered, DeliveredAt = Now };
        }

        return Task.FromResult<IReadOnlyList<Command>>(State.Commands);
    }

    public async Task<Command?> Acknowledge(string commandId, CommandAck ack)
    {
        var status = ack.Success == true ? CommandStatus.Executed : CommandStatus.Failed;
        if (State.Commands.Find(c => c.CommandId == commandId) is not { } open)
        {
            var ended = (await commands[Identity, commandId].GetAsync())?.Command;
            if (ended is null || ended.Status == status) return ended;
            throw new GrainRefusedException($"command {commandId} was already acknowledged as {ended.Status}");
        }

        var command = open with { Status = status, ExecutedAt = ack.Timestamp ?? Now, Result = ack.Result };
        await commands.PutAsync(new CommandRow(Identity, commandId, command, DeviceTables.GoesAt(Now)));
        State.Commands.Remove(open);
        return command;
    }

    public Task<DeviceConfig> Configure(string key, string value)
    {
        var before = State.Config.GetValueOrDefault(key);
        if (before?.ConfigValue == value) return Task.FromResult(before);
        if (before is null && State.Config.Count == MaxSettings) throw new GrainRefusedException($"the device already has {MaxSettings} settings");
        Sync = Sync with { ConfigVersion = Sync.ConfigVersion + 1 };
        return Task.FromResult(State.Config[key] = new DeviceConfig(key, value, Sync.ConfigVersion));
    }

    public Task<IReadOnlyList<DeviceConfig>> Config(long above) =>
        Task.FromResult<IReadOnlyList<DeviceConfig>>([.. State.Config.Values.Where(c => c.Version > above).OrderBy(c => c.Version)]);

    public Task List() => Task.CompletedTask;

    async Task KeepAsync(IEnumerable<TelemetryRecord> records)
    {
        var wasEmpty = State.Recent.Length == 0;
        State.Recent = [.. State.Recent, .. TelemetryRow.Pack(records)];
        if (State.Recent.Length > MaxRecentBytes || RoundOf(Now) != RoundOf(Sync.LastSyncAt ?? Now)) await StoreRecent();
        else if (wasEmpty) Remind("store", StoredWithin, me => me.Device(Identity).StoreRecent());
    }

    /// <summary>
    /// Returns the number of the round at a given time. Rounds are offset per device, so that a fleet does not write all its rows at once.
    /// </summary>
    long RoundOf(DateTimeOffset time) => (time.UtcTicks + (long)(StableHash.Of(Identity) % (ulong)Round.Ticks)) / Round.Ticks;

    static DeviceStatus StatusAfter(TimeSpan silent) =>
        silent >= LongSilence ? DeviceStatus.Offline : silent >= Silence ? DeviceStatus.Inactive : DeviceStatus.Active;
}
