using ActorCluster;
using Microsoft.AspNetCore.SignalR;

namespace GPSTracker;

/// <summary>A device's report of its position, in degrees.</summary>
public record DeviceMessage(double Latitude, double Longitude, long MessageId, int DeviceId, DateTime Timestamp);

/// <summary>A report with the speed since the previous one, in meters per second.</summary>
public sealed record VelocityMessage(DeviceMessage DeviceMessage, double Velocity) : DeviceMessage(DeviceMessage);

public sealed record VelocityBatch(VelocityMessage[] Messages);

public interface IDeviceGrain : IGrainWithIntegerKey
{
    ValueTask ProcessMessage(DeviceMessage message);
}

public interface IPushNotifierGrain : IGrainWithIntegerKey
{
    [OneWay]
    ValueTask SendMessage(VelocityMessage message);
}

/// <summary>The hub whose clients receive each <see cref="VelocityBatch"/> as <c>locationUpdates</c>.</summary>
public sealed class LocationHub : Hub;
