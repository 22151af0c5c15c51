using ActorCluster;
using ActorCluster.Grains;
using Microsoft.AspNetCore.SignalR;

namespace GPSTracker;

/// <summary>Keeps a device's last report in memory, and forwards each change of its position.</summary>
public sealed class DeviceGrain : InMemoryGrain, IDeviceGrain
{
    DeviceMessage? _last;

    public ValueTask ProcessMessage(DeviceMessage message)
    {
        var previous = _last;
        _last = message;
        if ((previous?.Latitude, previous?.Longitude) == (message.Latitude, message.Longitude)) return default;
        return Grains.GetGrain<IPushNotifierGrain>(0).SendMessage(new VelocityMessage(message, Speed(previous ?? message, message)));
    }

    static double Speed(DeviceMessage from, DeviceMessage to)
    {
        const double MetersPerDegree = 111_195;
        var seconds = (to.Timestamp - from.Timestamp).TotalSeconds;
        var east = (to.Longitude - from.Longitude) * Math.Cos(double.DegreesToRadians(to.Latitude));
        return seconds > 0 ? double.Hypot(east, to.Latitude - from.Latitude) * MetersPerDegree / seconds : 0;
    }
}

/// <summary>Sends reports to the browsers of all servers. Those that arrive during a send are batched, with one report per device.</summary>
[Reentrant]
public sealed class PushNotifierGrain(IHubContext<LocationHub> hub) : InMemoryGrain, IPushNotifierGrain
{
    readonly Dictionary<int, VelocityMessage> _waiting = [];
    Task _sent = Task.CompletedTask;

    public async ValueTask SendMessage(VelocityMessage message)
    {
        _waiting[message.DeviceId] = message;
        await _sent.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (_waiting.Count == 0) return;
        _sent = Task.WhenAll(_waiting.Values.Chunk(100).Select(batch => hub.Clients.All.SendAsync("locationUpdates", new VelocityBatch(batch))));
        _waiting.Clear();
        await _sent;
    }
}
