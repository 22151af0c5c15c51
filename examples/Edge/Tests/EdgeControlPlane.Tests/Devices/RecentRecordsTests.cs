using ActorCluster.Simulation.Grains;

namespace EdgeControlPlane.Tests;

/// <summary>Small batches wait in a device's grain for one row, on virtual time.</summary>
public sealed class RecentRecordsTests : IDisposable
{
    static readonly DateTimeOffset Noon = new(2026, 5, 1, 12, 0, 0, TimeSpan.Zero);

    readonly GrainTest _test = new(test => Grains.Device(test.Tables), "device", "d");

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task The_batches_of_a_round_share_a_row_and_each_is_readable_immediately()
    {
        await RegisterAsync("d");
        for (var batch = 0; batch <= 8; batch++)
        {
            await TakeAsync("d", Record(batch));
            _test.Restart();
            Assert.Equal(Enumerable.Range(0, batch + 1).Select(second => Record(second)), await ReadAsync());
            _test.Advance(DeviceGrain.Round / 4);
        }

        Assert.Equal(2, Rows().Count);
    }

    [Fact]
    public async Task Devices_that_begin_together_write_their_rows_at_different_times()
    {
        string[] devices = [.. Enumerable.Range(0, 40).Select(number => $"d{number}")];
        foreach (var device in devices) await RegisterAsync(device);
        for (var batch = 0; batch <= 4; batch++)
        {
            var before = Rows().Count;
            foreach (var device in devices) await TakeAsync(device, Record(batch));
            Assert.InRange(Rows().Count - before, 0, devices.Length / 2);
            _test.Advance(DeviceGrain.Round / 4);
        }

        Assert.Equal(devices.Length, Rows().Count);
    }

    [Fact]
    public async Task A_large_batch_does_not_wait()
    {
        await RegisterAsync("d");
        await TakeAsync("d", [.. Enumerable.Range(0, DeviceGrain.MaxRecentBytes / 20).Select(second => Record(second))]);

        Assert.Empty(await _test.Device("d").Recent());
        Assert.Single(Rows());
    }

    [Fact]
    public async Task The_last_records_of_a_silent_device_are_stored_and_expire()
    {
        await RegisterAsync("d");
        await TakeAsync("d", Record(0));
        Assert.Empty(Rows());

        _test.Advance(DeviceGrain.StoredWithin);

        Assert.Empty(await _test.Device("d").Recent());
        Assert.Equal([Record(0)], await ReadAsync());
        Assert.InRange(Assert.Single(Rows()).GoesAt, 1, DeviceTables.GoesAt(_test.Time.GetUtcNow()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_higher_version_stays_wherever_the_lower_one_is(bool isStored)
    {
        await RegisterAsync("d");
        await TakeAsync("d", Record(0), Record(1, version: 2));
        if (isStored) await _test.Device("d").StoreRecent();

        var reply = await TakeAsync("d", Record(0, version: 2), Record(1));

        Assert.Equal("1", Assert.Single(reply!.Errors!).Key);
        Assert.Equal([Record(0, version: 2), Record(1, version: 2)], await ReadAsync());
    }

    [Fact]
    public async Task Records_that_are_stored_between_the_two_steps_of_a_read_appear_once()
    {
        await RegisterAsync("d");
        await TakeAsync("d", Record(0));
        var recent = await _test.Device("d").Recent();

        await _test.Device("d").StoreRecent();

        Assert.Equal([Record(0)], Read(recent));
    }

    static TelemetryRecord Record(int second, int version = 1) => new("t", Noon.AddSeconds(second), "celsius", second, Version: version);

    Task RegisterAsync(string device) => _test.Device(device).Register(new RegisterDevice(device, "sensor", "roof"), "hash");

    Task<TelemetryReply?> TakeAsync(string device, params TelemetryRecord[] records) =>
        _test.Device(device).Take("hash", new TelemetryBatch(device, records));

    List<TelemetryRow> Rows() => _test.Run(() => _test.Tables.Of("telemetry", DeviceTables.Telemetry).ScanAsync().ToListAsync().AsTask());

    async Task<IReadOnlyList<TelemetryRecord>> ReadAsync() => Read(await _test.Device("d").Recent());

    IReadOnlyList<TelemetryRecord> Read(byte[] recent) =>
        _test.Run(() => Grains.Telemetry(_test.Tables)
            .PageAsync("d", recent, RecordPlace.Before(default), DateTimeOffset.MaxValue, 100, default)).Data;
}
