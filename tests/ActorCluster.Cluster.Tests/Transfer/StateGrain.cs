using ActorCluster.Grains;

namespace ActorCluster.Cluster.Tests.Transfer;

/// <summary>A grain that only has a state.</summary>
sealed class StateGrain<TState> : Grain<TState> where TState : class, new();
