using System.Net;
using System.Text.Json;

namespace EdgeControlPlane.Tests;

[Collection(nameof(ControlPlane))]
public sealed class DeviceTests(ControlPlane plane)
{
    static readonly DateTimeOffset Noon = new(2026, 5, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task Telemetry_is_kept_once_and_the_higher_version_stays()
    {
        var (id, token) = await RegisterAsync();
        var records = Enumerable.Range(0, 1000).Select(i => new TelemetryRecord("t1", Noon.AddSeconds(i), "celsius", i)).ToArray();
        for (var repeat = 0; repeat < 2; repeat++) Assert.Equal(new TelemetryReply(true, 1000, 0), await SendAsync(id, token, records, pending: 7));

        var newer = records[0] with { Value = 99, Version = 2 };
        Assert.True((await SendAsync(id, token, [newer])).Success);
        var late = await SendAsync(id, token, [records[0], records[1]]);
        Assert.Equal((false, 1, 1, "version 2 of the record already exists"), (late.Success, late.Inserted, late.Failed, late.Errors!["0"]));
        var kept = await plane.SendAsync<Page<TelemetryRecord>>(HttpMethod.Get, $"/api/v1/devices/{id}/telemetry?until=2026-05-01T12:00:02Z");
        Assert.Equal([newer, records[1]], kept.Data);
        var conflict = Assert.Single((await plane.SendAsync<Page<TelemetryConflict>>(HttpMethod.Get, $"/api/v1/devices/{id}/conflicts")).Data);
        Assert.Equal((records[0], newer), (conflict.Overwritten, conflict.Kept));

        var status = await plane.SendAsync<DeviceSync>(HttpMethod.Get, $"/api/v1/sync/status/{id}");
        Assert.Equal((DeviceStatus.Active, 1001, false), (status.Status, status.TotalSyncedRecords, status.LastSyncSuccess));
    }

    /// <summary>Covers several rows per slot, and more slots than one read fetches.</summary>
    [Fact]
    public async Task Pages_have_each_record_once_and_sorted_regardless_of_arrival_order()
    {
        var (id, token) = await RegisterAsync();
        var zone = TimeSpan.FromMinutes(330);
        TelemetryRecord[] records =
        [
            .. from minutes in Enumerable.Range(0, 200)
               from sensor in new[] { "a", "b" }
               select new TelemetryRecord(
                   sensor, Noon.AddMinutes(7 * minutes).AddTicks(1).ToOffset(zone), "°C", minutes / 3.0, sensor == "a" ? null : ""),
        ];
        var draws = new Draws(1);
        foreach (var batch in draws.Shuffled(records.Concat(records[..50])).Chunk(150)) Assert.True((await SendAsync(id, token, batch)).Success);

        var all = await ListAsync(id, "limit=37");
        Assert.Equal(records, all);
        Assert.All(all, record => Assert.Equal(zone, record.Timestamp.Offset));
        Assert.Equal(records[4..18], await ListAsync(id, "limit=3&since=2026-05-01T12:14:00.0000001Z&until=2026-05-01T13:03:00.0000001Z"));
        Assert.Empty(await ListAsync(id, "since=2026-05-02T00:00:00Z&until=2026-05-01T00:00:00Z"));
        Assert.Equal(records.Length, (await plane.GetAsync<DeviceSync>($"/api/v1/sync/status/{id}")).TotalSyncedRecords);
        var wrong = await plane.SendAsync<ErrorBody>(
            HttpMethod.Get, $"/api/v1/devices/{id}/telemetry?from=noon/a", expected: HttpStatusCode.BadRequest);
        Assert.Equal("from is not a valid page cursor", wrong.Error.Message);
        var ambiguous = await plane.SendAsync<ErrorBody>(
            HttpMethod.Get, $"/api/v1/devices/{id}/telemetry?since=01/05/2026", expected: HttpStatusCode.BadRequest);
        Assert.StartsWith("since is not a valid time", ambiguous.Error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_largest_batch_is_accepted()
    {
        var (id, token) = await RegisterAsync();
        var (sensor, text) = (new string('s', 100), new string('€', 50));
        TelemetryRecord[] records =
            [.. Enumerable.Range(0, 1000).Select(i => new TelemetryRecord(sensor, Noon.AddTicks(i), text, i, text, int.MaxValue))];
        Assert.Equal(new TelemetryReply(true, 1000, 0), await SendAsync(id, token, records));
        Assert.Equal(records, await ListAsync(id, "limit=100"));
    }

    [Fact]
    public async Task A_command_is_delivered_until_it_is_acknowledged_once()
    {
        var (id, token) = await RegisterAsync();
        var wanted = new NewCommand("reboot", JsonSerializer.SerializeToElement(new { delay = 5 }));
        var made = await plane.SendAsync<Command>(HttpMethod.Post, $"/api/v1/devices/{id}/commands", wanted, expected: HttpStatusCode.Created);
        for (var repeat = 0; repeat < 2; repeat++)
        {
            var command = Assert.Single(await plane.SendAsync<Command[]>(HttpMethod.Get, $"/api/v1/sync/commands/{id}", token: token));
            Assert.Equal((made.CommandId, CommandStatus.Delivered), (command.CommandId, command.Status));
            Assert.Equal(5, command.Payload!.Value.GetProperty("delay").GetInt32());
        }

        var path = $"/api/v1/sync/ack/{made.CommandId}";
        for (var repeat = 0; repeat < 2; repeat++)
            Assert.Equal("up again", (await plane.SendAsync<Command>(HttpMethod.Post, path, new CommandAck(true, Result: "up again"), token)).Result);
        await FailsAsync(HttpStatusCode.Conflict, "was already acknowledged as Executed", path, new CommandAck(false), token);
        Assert.Empty(await plane.SendAsync<Command[]>(HttpMethod.Get, $"/api/v1/sync/commands/{id}", token: token));
        var ended = Assert.Single((await plane.SendAsync<Page<Command>>(HttpMethod.Get, $"/api/v1/devices/{id}/commands")).Data);
        Assert.Equal((CommandStatus.Executed, "up again"), (ended.Status, ended.Result));
    }

    [Fact]
    public async Task A_device_fetches_the_settings_that_have_changed()
    {
        var (id, token) = ("", "");
        foreach (var (key, value) in new[] { ("interval", "30"), ("unit", "celsius"), ("interval", "10"), ("unit", "celsius") })
        {
            var repeated = ControlPlane.Named("settings", new RegisterDevice("thermometer", "sensor", "roof"));
            (id, token) = await plane.CreateAsync<RegisteredDevice>("/api/v1/devices/register", repeated);
            await plane.SendAsync<DeviceConfig>(HttpMethod.Put, $"/api/v1/devices/{id}/config/{key}", new SetDeviceConfig(value));
        }

        Assert.Equal([new DeviceConfig("unit", "celsius", 2), new DeviceConfig("interval", "10", 3)], await ConfigAsync(0));
        Assert.Equal([new DeviceConfig("interval", "10", 3)], await ConfigAsync(2));

        Task<DeviceConfig[]> ConfigAsync(long above) =>
            plane.SendAsync<DeviceConfig[]>(HttpMethod.Get, $"/api/v1/sync/config/{id}?above={above}", token: token);
    }

    [Fact]
    public async Task A_token_is_valid_only_for_its_device()
    {
        var ((id, token), (other, _)) = (await RegisterAsync(), await RegisterAsync());
        var batch = new TelemetryBatch(other, [new TelemetryRecord("t1", Noon, "celsius", 1)]);
        await FailsAsync(HttpStatusCode.Forbidden, $"does not belong to device {other}", "/api/v1/sync/telemetry", batch, token);
        foreach (var bad in new[] { null, token[..^1] + "x", token.Replace(id, other, StringComparison.Ordinal) })
        {
            using var response = await plane.SendAsync(HttpMethod.Get, $"/api/v1/sync/commands/{id}", token: bad);
            Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
        }
    }

    [Fact]
    public async Task Invalid_device_requests_are_explained()
    {
        var (id, token) = await RegisterAsync();
        await FailsAsync(HttpStatusCode.BadRequest, "device_type is missing", "/api/v1/devices/register", new { device_name = "d", location = "l" });
        await FailsAsync(HttpStatusCode.BadRequest, "records are missing", "/api/v1/sync/telemetry", new TelemetryBatch(id, []), token);
        var many = new TelemetryBatch(id, [.. Enumerable.Repeat(new TelemetryRecord("t", Noon, "x", 1), 1001)]);
        await FailsAsync(HttpStatusCode.BadRequest, "records has 1001 entries; 1000 are allowed", "/api/v1/sync/telemetry", many, token);
        await FailsAsync(HttpStatusCode.BadRequest, "command_type is missing", $"/api/v1/devices/{id}/commands", new { });
        await FailsAsync(HttpStatusCode.Conflict, "there is no device nobody", "/api/v1/devices/nobody/commands", new NewCommand("reboot"));
        await FailsAsync(HttpStatusCode.NotFound, "there is no command c1", "/api/v1/sync/ack/c1", new CommandAck(true), token);
        await FailsAsync(HttpStatusCode.BadRequest, "success is missing", "/api/v1/sync/ack/c1", new { }, token);
        TelemetryRecord[] values = [.. new[] { 1e300, -1e-300, 0, 9e125 }.Select((value, i) => new TelemetryRecord($"t{i}", Noon, "x", value))];
        Assert.Equal(["0", "1"], (await SendAsync(id, token, values)).Errors!.Keys);
        await FailsAsync(HttpStatusCode.Unauthorized, "UNAUTHENTICATED", "/api/v1/sync/telemetry", new TelemetryBatch(id, values), token + "0");
        using var missing = await plane.SendAsync(HttpMethod.Get, "/api/v1/sync/status/nobody");
        Assert.Equal(HttpStatusCode.NotFound, missing.StatusCode);
    }

    Task<RegisteredDevice> RegisterAsync() => plane.SendAsync<RegisteredDevice>(
        HttpMethod.Post, "/api/v1/devices/register", new RegisterDevice("thermometer", "sensor", "roof"), expected: HttpStatusCode.Created);

    Task<TelemetryReply> SendAsync(string id, string token, TelemetryRecord[] records, int pending = 0) =>
        plane.SendAsync<TelemetryReply>(HttpMethod.Post, "/api/v1/sync/telemetry", new TelemetryBatch(id, records, pending), token);

    async Task<List<TelemetryRecord>> ListAsync(string id, string query)
    {
        List<TelemetryRecord> all = [];
        for (var from = ""; from is not null;)
        {
            var page = await plane.GetAsync<Page<TelemetryRecord>>($"/api/v1/devices/{id}/telemetry?{query}{from}");
            all.AddRange(page.Data);
            from = page.Next is null ? null : $"&from={Uri.EscapeDataString(page.Next)}";
        }

        return all;
    }

    async Task FailsAsync(HttpStatusCode status, string why, string path, object body, string? token = null)
    {
        using var response = await plane.SendAsync(HttpMethod.Post, path, body, token);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == status, $"{response.StatusCode}: {text}");
        Assert.Contains(why, text, StringComparison.Ordinal);
    }
}
