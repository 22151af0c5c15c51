using Google.Protobuf;

namespace ActorCluster;

/// <summary>A grain class of an optional package, whose stored data a rehearsal checks by replaying it. The instance is not activated.</summary>
interface IReplayedGrain
{
    /// <summary>Returns whether a stored state has work that the application's code must continue.</summary>
    bool NeedsReplay(ByteString state);

    /// <summary>Replays that work without any effect, and returns what an operator must know, or null.</summary>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="state">Its stored state.</param>
    /// <param name="readList">Returns the items of its durable list with a name.</param>
    /// <exception cref="TimeoutException">The code does not return, and cannot be interrupted.</exception>
    Task<ReplayFinding?> ReplayAsync(string identity, ByteString state, Func<string, IAsyncEnumerable<ByteString>> readList);
}

/// <summary>What a replay has found.</summary>
/// <param name="Cause">A sentence without its period. It contains no stored value.</param>
/// <param name="Pauses">Whether the work would pause. Otherwise, that depends on code that the replay does not run.</param>
sealed record ReplayFinding(string Cause, bool Pauses);
