namespace Edge.Contracts;

/// <summary>
/// The paths that a node calls, relative to the control plane's address. All except registration take the node's token as a bearer token.
/// </summary>
public static class NodePaths
{
    public const string Register = "api/v1/nodes/register";

    /// <summary>Returns a <see cref="NextToken"/>. The previous token stays valid until the new one is first used.</summary>
    public const string RefreshToken = "api/v1/auth/refresh";

    public static string Heartbeat(string nodeId) => $"api/v1/nodes/{Uri.EscapeDataString(nodeId)}/heartbeat";

    public static string Sync(string nodeId) => $"api/v1/nodes/{Uri.EscapeDataString(nodeId)}/sync";

    public static string Acknowledge(string nodeId) => $"{Sync(nodeId)}/ack";

    /// <summary>Returns the path that responds with the module or with a redirect to it.</summary>
    public static string Download(string functionId, int version) =>
        $"api/v1/functions/{Uri.EscapeDataString(functionId)}/download?version={version}";
}

/// <param name="Token">The token to use from now on.</param>
public sealed record NextToken(string Token);
