using System.Globalization;
using System.Security.Claims;
using Microsoft.AspNetCore.Http.HttpResults;

namespace EdgeControlPlane;

public static class DeviceEndpoints
{
    public static void MapDevices(this IEndpointRouteBuilder app)
    {
        var devices = app.MapGroup("/api/v1/devices").WithTags("Devices");
        devices.MapPost("/register", Register).RequireAuthorization(Access.Install);
        MapLook(devices.MapGroup("").RequireAuthorization(Access.Look));
        MapOperate(devices.MapGroup("/{device}").RequireAuthorization(Access.Operate));
        app.MapGet("/api/v1/sync/status/{device}", Show).WithTags("Devices").RequireAuthorization(Access.Look);
        MapOwn(app.MapGroup("/api/v1/sync").WithTags("Devices").RequireAuthorization(DeviceHandler.OnlyDevices));
    }

    static async Task<Created<RegisteredDevice>> Register(RegisterDevice device, HttpRequest request, IGrainCaller grains)
    {
        device.Check().Throw();
        var id = request.NewId();
        var token = DeviceHandler.NewToken(id);
        await grains.Device(id).Register(device, NodeTokens.HashOf(token));
        return TypedResults.Created($"/api/v1/devices/{id}", new RegisteredDevice(id, token));
    }

    static void MapLook(RouteGroupBuilder look)
    {
        look.MapGet("/", (int? limit, string? from, IGrainCaller grains, CancellationToken ct) =>
            grains.Query<DeviceState>("device").PageAsync(limit, from, device => device.State.Sync?.Device, ct));
        look.MapGet("/{device}", Show);
        look.MapGet("/{device}/telemetry", async (
            string device, string? since, string? until, int? limit, string? from,
            TelemetryStore telemetry, IGrainCaller grains, CancellationToken ct) =>
        {
            var start = TimeOf(nameof(since), since) ?? default;
            var end = TimeOf(nameof(until), until) ?? DateTimeOffset.MaxValue;
            var first = from is null ? RecordPlace.Before(start)
                : RecordPlace.Read(from) ?? throw new InvalidRequestException("from", "is not a valid page cursor");
            var recent = await grains.Device(device).Recent();
            return await telemetry.PageAsync(device, recent, first, end, Paging.Limit(limit), ct);
        });
        look.MapGet("/{device}/conflicts", (string device, int? limit, string? from, Table<ConflictRow> table, CancellationToken ct) =>
            PartAsync(limit, options => table.QueryPartAsync(device, null, options, from, ct), row => row.Conflict));
        look.MapGet("/{device}/commands", (string device, int? limit, string? from, Table<CommandRow> table, CancellationToken ct) =>
            PartAsync(limit, options => table.QueryPartAsync(device, null, options with { Backwards = true }, from, ct), row => row.Command));
    }

    /// <summary>Accepts only ISO 8601, because ASP.NET Core guesses the order of day and month when it binds a date.</summary>
    static DateTimeOffset? TimeOf(string parameter, string? text)
    {
        if (string.IsNullOrEmpty(text)) return null;
        string[] formats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd"];
        return DateTimeOffset.TryParseExact(text, formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : throw new InvalidRequestException(parameter, "is not a valid time; expected one such as 2026-05-01T12:00:00Z");
    }

    static void MapOperate(RouteGroupBuilder operate)
    {
        operate.MapPost("/commands", async (string device, NewCommand command, HttpRequest request, IGrainCaller grains) =>
        {
            command.Check().Throw();
            var made = await grains.Once(request).Device(device).Order(command);
            return TypedResults.Created($"/api/v1/devices/{device}/commands", made);
        });
        operate.MapPut("/config/{key}", (string device, string key, SetDeviceConfig config, IGrainCaller grains) =>
        {
            config.Check(key).Throw();
            return grains.Device(device).Configure(key, config.ConfigValue);
        });
    }

    /// <summary>Maps the endpoints that devices call. A device's token grants access to that device only.</summary>
    static void MapOwn(RouteGroupBuilder own)
    {
        own.MapPost("/telemetry", [ChecksToken, Batched] async (TelemetryBatch batch, ClaimsPrincipal caller, IGrainCaller grains) =>
        {
            batch.Check().Throw();
            return await Own(batch.DeviceId, caller, grains).Take(caller.TokenHash(), batch) ?? throw new UnauthenticatedException();
            // kept low so that heartbeats get through
        }).AddEndpointFilter(new ConcurrencyLimitFilter(atOnce: 4 * Environment.ProcessorCount, waiting: 100)
        {
            RetryAfter = TimeSpan.FromSeconds(20), // before the device's next batch, which can include this one
        });
        own.MapGet("/commands/{device}", (string device, ClaimsPrincipal caller, IGrainCaller grains) => Own(device, caller, grains).HandOut());
        own.MapPost("/ack/{command}", async (string command, CommandAck ack, ClaimsPrincipal caller, IGrainCaller grains) =>
        {
            ack.Check().Throw();
            var ended = await grains.Device(caller.Identity!.Name!).Acknowledge(command, ack);
            return ended ?? throw new NotFoundException($"command {command} for this device");
        });
        own.MapGet("/config/{device}", (string device, long? above, ClaimsPrincipal caller, IGrainCaller grains) =>
            Own(device, caller, grains).Config(above ?? 0));
    }

    static async Task<DeviceSync> Show(string device, IGrainCaller grains) =>
        await grains.Device(device).Show() ?? throw new NotFoundException($"device {device}");

    static IDevice Own(string device, ClaimsPrincipal caller, IGrainCaller grains) =>
        caller.Identity!.Name == device ? grains.Device(device) : throw new ForbiddenException($"the token does not belong to device {device}");

    static async Task<Page<T>> PartAsync<TRow, T>(int? limit, Func<TableReadOptions, Task<TablePart<TRow>>> read, Func<TRow, T> show)
    {
        var page = await Paging.PageAsync(limit, read);
        return new Page<T>([.. page.Data.Select(show)], page.Limit, page.Next);
    }
}
