using ActorCluster.Grains;

namespace ActorCluster.Transfer.Tests;

/// <summary>A grain that only has a state.</summary>
sealed class StateGrain<TState> : Grain<TState> where TState : class, new();
