using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Tests;

/// <summary>Creates the services through which a test gives its node a setting and a log.</summary>
static class NodeServices
{
    public static IServiceProvider Logging(LogLines warnings) =>
        new ServiceCollection().AddLogging(logging => logging.SetMinimumLevel(LogLevel.Warning).AddProvider(warnings)).BuildServiceProvider();

    public static IServiceProvider Create(bool isStrict, LogLines? warnings = null)
    {
        var services = new ServiceCollection().Configure<ActorClusterOptions>(node => node.StrictWorkflows = isStrict);
        if (warnings is not null) services.AddLogging(logging => logging.SetMinimumLevel(LogLevel.Warning).AddProvider(warnings));
        return services.BuildServiceProvider();
    }
}
