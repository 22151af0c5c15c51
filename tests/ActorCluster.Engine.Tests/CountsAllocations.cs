namespace ActorCluster.Engine.Tests;

/// <summary>Tests that count allocations run alone, because other tests take their pooled buffers and have their weak caches collected.</summary>
[CollectionDefinition(nameof(CountsAllocations), DisableParallelization = true)]
public sealed class CountsAllocations;
