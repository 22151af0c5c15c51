using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls;

/// <summary>Recognizes the calls of the SignalR backplane. The kind is not enough, because an application's class can have the same one.</summary>
static class BackplaneCalls
{
    const string Kind = "signalr";

    public static bool Contains(string kind, object? message) => kind == Kind && message is HubLogAppend or HubLogPost or HubLogRead;

    /// <summary>Returns whether a filter that covers the backplane is meant for it, and does not just cover every built-in kind.</summary>
    public static bool IsSingledOut(Func<string, bool> covers) => !covers("counter");

    /// <summary>Returns whether a call is the long poll that even an idle hub always has in flight.</summary>
    public static bool IsPoll(string kind, string method) => kind == Kind && method.EndsWith(nameof(HubLogRead), StringComparison.Ordinal);
}
