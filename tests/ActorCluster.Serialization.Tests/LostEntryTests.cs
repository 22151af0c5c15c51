using System.Collections.Immutable;
using System.Text.Json;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>A read fails instead of merging entries whose keys have become equal, as they do when a member of the key is renamed.</summary>
public sealed class LostEntryTests
{
    [Fact]
    public void Stored_keys_that_have_become_equal_fail_the_read()
    {
        const string Renamed = """[{"Key":{"Name":"a"},"Value":1},{"Key":{"Name":"b"},"Value":2}]""";
        Fails<Dictionary<Sku, int>>(Renamed);
        Fails<ImmutableDictionary<Sku, int>>(Renamed);
        Fails<Dictionary<int, int>>("""{"1":1,"01":2}""");
        Fails<HashSet<Sku>>("""[{"Name":"a"},{"Name":"b"}]""");
    }

    [Fact]
    public void Plain_duplicates_are_accepted()
    {
        Assert.Equal(2, Read<Dictionary<string, int>>("""{"a":1,"a":2}""")["a"]);
        Assert.Single(ReadState<HashSet<Sku>>("""[{"Code":"a","New":1},{"Code":"a","New":1}]"""));
    }

    static void Fails<T>(string json) =>
        Assert.Contains("keep 1 of its 2 entries", Assert.Throws<JsonException>(() => ReadState<T>(json)).Message, StringComparison.Ordinal);

    sealed record Sku(string Code);
}
