namespace ActorCluster.SignalR;

/// <summary>Describes why a connection missed a message, as a metric label and as text for the log.</summary>
sealed record CloseReason(string Label, string Description)
{
    public static readonly CloseReason SlowClient = new("slow_client", "the client is more than MaxConnectionBufferBytes behind.");

    public static readonly CloseReason Gap = new("gap", "this server may have missed messages that it can no longer read from the cluster.");

    public static readonly CloseReason Protocol = new("protocol", "a sender lacks the connection's hub protocol. Register it on all servers.");
}
