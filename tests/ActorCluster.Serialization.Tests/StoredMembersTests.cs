namespace ActorCluster.Serialization.Tests;

/// <summary>Released data depends on what the serializer infers from code, so the results for the types of these tests are pinned.</summary>
public sealed class StoredMembersTests
{
    [Fact]
    public Task Debug_and_Release_builds_store_the_pinned_members() => StoredMembersFile.VerifyAsync(typeof(StoredMembersTests).Namespace!);
}
