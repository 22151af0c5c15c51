using ActorCluster.Sql.Following;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Sql.Hosting;

/// <summary>Runs a mirror. Its failure shows in the log and the health check, and does not stop the application, which may be a node.</summary>
sealed class MirrorService(SqlMirror mirror, ILogger<SqlMirror> logger) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await mirror.RunAsync(progress: null, stoppingToken);
        }
        catch (SqlMirrorException e)
        {
            MirrorLog.Stopped(logger, mirror.Status.Problem ?? e.Message);
        }
    }
}
