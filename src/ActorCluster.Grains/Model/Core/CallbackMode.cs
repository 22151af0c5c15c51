namespace ActorCluster.Grains;

/// <summary>Specifies how a grain handles a callback, which is a call that one of its own running calls waits for (A → B → A).</summary>
public enum CallbackMode
{
    /// <summary>A callback runs within the waiting turn, like a local method call. Callbacks that arrive together run one at a time.</summary>
    Nested,

    /// <summary>A callback runs within the waiting turn immediately, so several of them interleave at their awaits.</summary>
    Interleaved,

    /// <summary>A callback that would have to run within the waiting turn fails with <c>Deadlock</c>.</summary>
    Rejected,
}
