using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Model;

/// <summary>Creates the failures that a later deployment of the application may resolve.</summary>
static class DeploymentFailures
{
    /// <summary>Rejects a call for something that this node's code does not know. Stored messages and reminders keep retrying on it.</summary>
    public static Failure Of(ErrorCode code, string message) =>
        new() { Outcome = OutcomeKind.NotExecuted, Code = code, Message = message, AwaitsDeployment = true };

    /// <summary>Rejects a call whose code exists only on nodes that are down or starting. Callers retry until their deadline.</summary>
    public static Failure Unavailable(string what) => Failures.NotExecuted(ErrorCode.NotAMember, $"no node that has {what} is available");

    /// <inheritdoc cref="Unavailable(string)"/>
    public static Failure Unavailable(CallGrain request) => Unavailable($"{request.Call.MessageType} of kind '{request.Kind}'");

    public static Failure Unhandled(CallGrain request) =>
        Of(ErrorCode.InvalidArgument, $"kind '{request.Kind}' does not handle {request.Call.MessageType}");
}
