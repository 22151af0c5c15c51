using ActorCluster.Protocol;

namespace EdgeControlPlane;

/// <summary>Logs the failures that nodes report, keeping the text that they supply on one line.</summary>
public static partial class NodeLog
{
    public static void Failures(this ILogger log, string node, SyncResult result)
    {
        if (!result.Success) SyncFailed(log, node, Printable.Of(result.ErrorMessage ?? ""));
        log.Failures(node, result.Functions);
    }

    public static void Failures(this ILogger log, string node, IReadOnlyList<FunctionState>? functions)
    {
        foreach (var failed in functions?.Where(function => function.State == FunctionStanding.Failed) ?? [])
            FunctionFailed(log, node, failed.FunctionId, failed.Version, Printable.Of(failed.Error ?? ""));
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "a sync of node {NodeId} failed: {ErrorMessage}")]
    static partial void SyncFailed(ILogger log, string nodeId, string errorMessage);

    [LoggerMessage(Level = LogLevel.Warning, Message = "node {NodeId} cannot run {FunctionId} {Version}: {ErrorMessage}")]
    static partial void FunctionFailed(ILogger log, string nodeId, string functionId, int version, string errorMessage);
}
