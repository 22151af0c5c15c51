using System.Net;
using Edge.Contracts;

namespace EdgeAgent.Sync;

/// <summary>The exception that is thrown when the control plane rejects a request or cannot be reached.</summary>
public sealed class ControlPlaneException(ErrorInfo error, HttpStatusCode? status = null, Exception? inner = null) : Exception(error.Message, inner)
{
    public ErrorInfo Error => error;

    /// <summary>The HTTP status code, or null if there was no response.</summary>
    public HttpStatusCode? Status => status;
}
