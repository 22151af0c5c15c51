using ActorCluster.Protocol.Access;

namespace ActorCluster.Web.Access;

/// <summary>The token and audit log operations that the HTTP API uses.</summary>
interface IAccessOperations
{
    /// <summary>
    /// Executes an operator's request. It always returns a reply, in which <see cref="AccessReply.Failure"/> is set if the request failed.
    /// </summary>
    /// <param name="request">The operator's request.</param>
    /// <param name="by">The operator's name, for the audit log.</param>
    /// <param name="from">The operator's address.</param>
    /// <param name="ct">The deadline.</param>
    Task<AccessReply> AskAsync(AccessRequest request, string by, string from, CancellationToken ct);
}
