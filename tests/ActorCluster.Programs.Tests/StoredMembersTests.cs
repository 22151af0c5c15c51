namespace Programs;

/// <summary>Released data depends on what the serializer infers from code, so the results for the types of the programs are pinned.</summary>
public sealed class StoredMembersTests
{
    /// <summary>These namespaces only run the programs.</summary>
    static readonly string[] Harness = [nameof(Programs), typeof(Site).Namespace!];

    [Fact]
    public Task Debug_and_Release_builds_store_the_pinned_members()
    {
        var namespaces = typeof(StoredMembersTests).Assembly.GetTypes().Select(type => type.Namespace).OfType<string>();
        return StoredMembersFile.VerifyAsync([.. namespaces.Where(name => name.Split('.')[0] == nameof(Programs)).Except(Harness)]);
    }
}
