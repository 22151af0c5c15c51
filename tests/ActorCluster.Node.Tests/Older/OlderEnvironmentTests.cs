using ActorCluster.Node.Startup;

namespace ActorCluster.Node.Tests.Older;

/// <summary>Verifies that the legacy key-value store's environment variables start a cluster.</summary>
public class OlderEnvironmentTests
{
    [Fact]
    public void D01_D02_D04_D07_D08_Without_variables_a_node_is_alone()
    {
        var options = Read([]);
        Assert.Equal(
            ("node-8080", "127.0.0.1:8080", "127.0.0.1:9080", 1), (options.Name, options.LegacyKeyValueApi, options.LegacyRaftApi, options.Expect));
        Assert.Equal((Path.Combine("./data", "node-8080"), 50, 1), (options.DataDirectory, options.SnapshotEntries, options.Partitions));
    }

    [Fact]
    public void D03_Nodes_that_name_each_other_find_each_other_whether_they_name_themselves_or_not()
    {
        var n1 = Read([("KVSTORE_PORT", "8081"), ("PORT", "1"), ("NODE_ID", "n1"), ("PEERS", "http://localhost:9082, localhost:9083")]);
        var n2 = Read([("PORT", "8082"), ("NODE_ID", "n2"), ("PEERS", "localhost:9081,localhost:9082,127.0.0.1:9083")]);
        Assert.Equal(["127.0.0.1:10081", "127.0.0.1:10082", "127.0.0.1:10083"], n1.Seeds);
        Assert.Equal(n1.Seeds, n2.Seeds);
        Assert.Equal((3, 3, "127.0.0.1:10081", "127.0.0.1:10082"), (n1.Expect, n2.Expect, n1.AdvertisedAddress, n2.AdvertisedAddress));
    }

    [Fact]
    public void Nodes_on_separate_machines_listen_on_all_interfaces()
    {
        (string, string)[] variables = [("NODE_ID", "kv1"), ("PEERS", "kv1:9080,kv2:9080,kv3:9080"), ("RAFT_DATA_DIR", "/data")];
        Assert.Contains("ClusterSecret", Assert.Single(Settings(["--legacy-key-value-api", "env"], variables).Problems), StringComparison.Ordinal);

        var options = Read([.. variables, ("ACTORCLUSTER_INSECURE", "true")]);
        Assert.Equal(
            ("0.0.0.0:8080", "kv1:10080", "kv1:11080", Path.Combine("/data", "kv1")),
            (options.LegacyKeyValueApi, options.AdvertisedAddress, options.AdvertisedHttp, options.DataDirectory));
    }

    [Fact]
    public void Invalid_variables_are_reported_and_explicit_settings_win()
    {
        var settings = Settings(["--legacy-key-value-api", "env", "--name", "mine"], [("PORT", "x"), ("PEERS", "nonsense")]);
        Assert.Equal("mine", settings.Options.Name);
        Assert.Contains(settings.Problems, p => p.Contains("PORT is \"x\"", StringComparison.Ordinal));
        Assert.Contains(settings.Problems, p => p.Contains("PEERS contains \"nonsense\"", StringComparison.Ordinal));
    }

    static ActorClusterOptions Read((string Name, string Value)[] environment)
    {
        var settings = Settings(["--legacy-key-value-api", "env"], environment);
        Assert.Empty(settings.Problems);
        return settings.Options;
    }

    static NodeSettings Settings(string[] arguments, (string Name, string Value)[] environment)
    {
        var command = new NodeCommand();
        return NodeSettings.Read(command, command.Root.Parse(arguments), variable => environment.FirstOrDefault(e => e.Name == variable).Value);
    }
}
