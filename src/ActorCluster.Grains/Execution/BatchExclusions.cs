using System.Collections.Concurrent;
using ActorCluster.Grains.Model;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Remembers why batches have failed on this node. Such a failure ends the activation, so the next activation must not repeat it. The entries are
/// bounded by the node's kinds, methods and partitions. This class is thread-safe.
/// </summary>
sealed class BatchExclusions
{
    readonly ConcurrentDictionary<(string Kind, string Method), bool> _waitingMethods = new();
    readonly ConcurrentDictionary<(string Kind, uint Partition), long> _pausedUntilMs = new();

    /// <summary>Notes that a handler has blocked in a batch.</summary>
    public void Exclude(string kind, string method) => _waitingMethods[(kind, method)] = true;

    public bool IsExcluded(string kind, string method) => _waitingMethods.ContainsKey((kind, method));

    /// <summary>Notes that the log has rejected a batch. Its calls must be retried one by one, so that only the offending call fails.</summary>
    public void Pause(Activation activation, long nowMs) =>
        _pausedUntilMs[(activation.Kind, activation.Partition)] = nowMs + GrainLimits.BatchPauseMs;

    public bool IsPaused(Activation activation, long nowMs) => nowMs < _pausedUntilMs.GetValueOrDefault((activation.Kind, activation.Partition));
}
