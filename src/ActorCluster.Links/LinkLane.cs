namespace ActorCluster.Links;

/// <summary>Specifies a link's lane. Each lane has its own connection, on which messages are sent in order and queue behind each other.</summary>
enum LinkLane
{
    /// <summary>The lane for log entries, requests and responses, which may queue megabytes.</summary>
    Bulk,

    /// <summary>The lane for small messages that must not wait behind bulk data: heartbeats, votes and membership.</summary>
    Urgent,
}
