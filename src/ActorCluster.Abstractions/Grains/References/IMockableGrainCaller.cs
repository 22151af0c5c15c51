namespace ActorCluster;

/// <summary>
/// The <see cref="IGrainCaller"/> to mock in a unit test. A mocking library cannot replace extension methods, so those of
/// <see cref="GrainReferences"/>, and generated ones such as <c>caller.Cart("alice")</c>, call the methods of this interface.
/// </summary>
public interface IMockableGrainCaller : IGrainCaller
{
    // On IGrainCaller itself, these would return null from existing mocks that set up only CallAsync, and would bypass existing proxies.

    /// <summary>Returns the test's replacement for the grain with an identity.</summary>
    T GetGrain<T>(string key, string? kind = null) where T : IGrain;

    /// <summary>Returns the test's replacement for the grain with a <see cref="Guid"/> key.</summary>
    T GetGrain<T>(Guid key, string? kind = null) where T : IGrainWithGuidKey;

    /// <summary>Returns the test's replacement for the grain with an integer key.</summary>
    T GetGrain<T>(long key, string? kind = null) where T : IGrainWithIntegerKey;

    /// <summary>Returns the test's replacement for the grain with a <see cref="Guid"/> key and a key extension.</summary>
    T GetGrain<T>(Guid key, string? keyExtension, string? kind = null) where T : IGrainWithGuidCompoundKey;

    /// <summary>Returns the test's replacement for the grain with an integer key and a key extension.</summary>
    T GetGrain<T>(long key, string? keyExtension, string? kind = null) where T : IGrainWithIntegerCompoundKey;
}
