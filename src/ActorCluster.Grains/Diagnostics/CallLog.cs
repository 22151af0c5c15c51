using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Grains.Diagnostics;

/// <summary>Logs each step of a call at the debug level, under the call's session and sequence number. It allocates nothing otherwise.</summary>
sealed partial class CallLog(ILogger logger)
{
    public bool IsEnabled => logger.IsEnabled(LogLevel.Debug);

    public void Arrived(CallGrain request, LinkPeer? from)
    {
        if (IsEnabled) Step(request, $"has arrived from {from?.ToString() ?? "this node"}{(request.Call.Repeated ? ", as a retry" : "")}");
    }

    public void Ended(CallGrain request, Failure? failure)
    {
        if (IsEnabled) Step(request, failure is null ? "has succeeded" : $"has failed with {failure.Code} ({failure.Outcome})");
    }

    /// <summary>Logs a step. The caller checks <see cref="IsEnabled"/> first.</summary>
    public void Step(string kind, string identity, string method, GrainCall? call, string step)
    {
        var id = call?.Session is { } session ? $"{session.SessionId}/{session.Sequence}" : "-";
        var (printableKind, printableIdentity, printableMethod) = (Printable.Of(kind), Printable.Of(identity), Printable.Of(method));
        var printableStep = Printable.Of(step);
        LogStep(logger, id, printableMethod, printableKind, printableIdentity, printableStep);
    }

    void Step(CallGrain request, string step) => Step(request.Kind, request.Identity, request.Call.MessageType, request.Call, step);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Call {Call}: {Method} of grain {GrainKind}/{GrainIdentity} {Step}")]
    static partial void LogStep(ILogger logger, string call, string method, string grainKind, string grainIdentity, string step);
}
