using ActorCluster;
using ActorCluster.Protocol;

namespace GPSTracker;

/// <summary>Moves devices across San Francisco at random, and reports their positions five times per second.</summary>
sealed class DeviceSimulator(IGrainCaller grains, IConfiguration settings, ILogger<DeviceSimulator> logger) : BackgroundService
{
    const double South = 37.708, North = 37.78, West = -122.5, East = -122.39;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(Enumerable.Range(1, settings.GetValue("devices", 25)).Select(id => MoveAsync(id, stoppingToken)));

    static double Between(double low, double high) => double.Lerp(low, high, Random.Shared.NextDouble());

    async Task MoveAsync(int id, CancellationToken ct)
    {
        var device = grains.GetGrain<IDeviceGrain>(id);
        var (latitude, longitude) = (Between(South, North), Between(West, East));
        var (heading, degreesPerReport) = (Between(0, Math.Tau), Between(0.00005, 0.0002));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        for (var number = 1L; await timer.WaitForNextTickAsync(ct); number++)
        {
            var isAtBorder = latitude is South or North || longitude is West or East;
            heading += isAtBorder ? Math.PI : Between(-0.3, 0.3);
            latitude = Math.Clamp(latitude + (degreesPerReport * Math.Cos(heading)), South, North);
            longitude = Math.Clamp(longitude + (degreesPerReport * Math.Sin(heading)), West, East);
            try
            {
                await device.ProcessMessage(new DeviceMessage(latitude, longitude, number, id, DateTime.UtcNow));
            }
            catch (RequestFailedException e)
            {
                logger.LogWarning("Device {Device} could not report its position: {Reason}", id, e.Message);
            }
        }
    }
}
