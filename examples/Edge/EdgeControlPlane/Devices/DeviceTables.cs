using Microsoft.AspNetCore.Authentication;

namespace EdgeControlPlane;

/// <summary>The tables for high-volume device data. Device grains write them, and telemetry, conflicts and commands expire after 90 days.</summary>
public static class DeviceTables
{
    public static readonly TimeSpan KeptFor = TimeSpan.FromDays(90);

    public static TableShape<TelemetryRow> Telemetry { get; } = new(row => row.DeviceId, row => row.Place) { Expiry = row => row.GoesAt };

    public static TableShape<ConflictRow> Conflicts { get; } = new(row => row.DeviceId, row => row.Place) { Expiry = row => row.GoesAt };

    public static TableShape<CommandRow> Commands { get; } = new(row => row.DeviceId, row => row.CommandId) { Expiry = row => row.GoesAt };

    public static IServiceCollection AddDevices(this IServiceCollection services)
    {
        services.AddAuthentication().AddScheme<AuthenticationSchemeOptions, DeviceHandler>(DeviceHandler.Name, null);
        return services.AddTable("commands", Commands)
            .AddTable("telemetry_slots", Telemetry).AddSingleton<TelemetryStore>().AddTable("telemetry_conflicts", Conflicts);
    }

    public static long GoesAt(DateTimeOffset now) => (now + KeptFor).ToUnixTimeSeconds();
}

/// <summary>An overwritten record, keyed by its timestamp, sensor and version.</summary>
public sealed record ConflictRow(string DeviceId, string Place, TelemetryConflict Conflict, long GoesAt);

/// <summary>A command that was acknowledged.</summary>
public sealed record CommandRow(string DeviceId, string CommandId, Command Command, long GoesAt);
