using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Hosting;

/// <summary>
/// Selects the clock of a hosted node or client. An application's tests often register a frozen clock for its own code, on which no election, retry
/// or timeout would ever happen.
/// </summary>
sealed partial class HostClock(IServiceProvider services)
{
    const string ServiceKey = "ActorCluster";

    /// <summary>A running clock advances within this time, even if it is as coarse as the system's tick count.</summary>
    static readonly TimeSpan CoarsestTick = TimeSpan.FromMilliseconds(50);

    public TimeProvider Time { get; } = Select(services, services.GetService<ILogger<HostClock>>());

    /// <summary>Returns the same clock for an optional package. The node or the client logs the warning.</summary>
    public static TimeProvider Of(IServiceProvider services) => Select(services, logger: null);

    static TimeProvider Select(IServiceProvider services, ILogger? logger)
    {
        if (services is IKeyedServiceProvider && services.GetKeyedService<TimeProvider>(ServiceKey) is { } dedicated) return dedicated;
        if (services.GetService<TimeProvider>() is not { } shared) return TimeProvider.System;
        if (!IsFake(shared.GetType()) && IsRunning(shared)) return shared;
        if (logger is not null) LogFrozen(logger, shared.GetType().Name, ServiceKey);
        return TimeProvider.System;
    }

    /// <summary>Recognizes <c>FakeTimeProvider</c> by its name, because reading it can advance it.</summary>
    static bool IsFake(Type? type) =>
        type is not null && (type.FullName == "Microsoft.Extensions.Time.Testing.FakeTimeProvider" || IsFake(type.BaseType));

    static bool IsRunning(TimeProvider time)
    {
        var first = time.GetTimestamp();
        return SpinWait.SpinUntil(() => time.GetTimestamp() != first, CoarsestTick) || time.GetTimestamp() != first;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The application's TimeProvider ({Type}) does not follow real time, so ActorCluster uses the system clock. "
            + "To control the cluster's time, register a keyed TimeProvider with the key '{Key}'.")]
    static partial void LogFrozen(ILogger logger, string type, string key);
}
