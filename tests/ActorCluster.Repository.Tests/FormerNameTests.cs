using ActorCluster.Grains.Actors;
using ActorCluster.Node.Startup;
using Microsoft.Extensions.Configuration;

namespace ActorCluster.Repository.Tests;

/// <summary>The manual promises that the former name of a setting still works.</summary>
public sealed class FormerNameTests
{
    const string Address = "127.0.0.1:8081";
    const string Other = "127.0.0.1:8082";

    [Theory]
    [InlineData("OlderKeys", "--older-keys", "ACTORCLUSTER_OLDER_KEYS", "LegacyKeyValueApi")]
    [InlineData("OlderRaft", "--older-raft", "ACTORCLUSTER_OLDER_RAFT", "LegacyRaftApi")]
    [InlineData("OlderTables", "--older-tables", "ACTORCLUSTER_OLDER_TABLES", "LegacyTableApi")]
    [InlineData("LegacyKeyValueApi", "--legacy-key-value-api", "ACTORCLUSTER_LEGACY_KEY_VALUE_API", "OlderKeys")]
    [InlineData("LegacyRaftApi", "--legacy-raft-api", "ACTORCLUSTER_LEGACY_RAFT_API", "OlderRaft")]
    [InlineData("LegacyTableApi", "--legacy-table-api", "ACTORCLUSTER_LEGACY_TABLE_API", "OlderTables")]
    public void Both_names_of_a_setting_have_one_value(string key, string flag, string variable, string otherName)
    {
        var inCode = new ActorClusterOptions();
        typeof(ActorClusterOptions).GetProperty(key)!.SetValue(inCode, Address);

        Assert.All(
            [inCode, OfApplication($"{key}={Address}"), OfNode([flag, Address]), OfNode([], variable, Address)],
            options => Assert.Equal(Address, typeof(ActorClusterOptions).GetProperty(otherName)!.GetValue(options)));
    }

    [Fact]
    public void The_current_name_takes_precedence_within_a_source()
    {
        Assert.Equal(Address, OfApplication($"LegacyTableApi={Address}", $"OlderTables={Other}").LegacyTableApi);
        Assert.Equal(Address, OfNode(["--legacy-table-api", Address, "--older-tables", Other]).LegacyTableApi);
    }

    [Theory]
    [InlineData("--older-tables", "ACTORCLUSTER_LEGACY_TABLE_API")]
    [InlineData("--legacy-table-api", "ACTORCLUSTER_OLDER_TABLES")]
    public void A_flag_overrides_the_variable_of_the_other_name(string flag, string variable) =>
        Assert.Equal(Address, OfNode([flag, Address], variable, Other).LegacyTableApi);

    [Theory]
    [InlineData("--older-keys")]
    [InlineData("--legacy-key-value-api")]
    public void Both_flags_enable_the_legacy_variables(string flag) =>
        Assert.Equal(Address, OfNode([flag, "env"], "KVSTORE_PORT", "8081").LegacyKeyValueApi);

    [Theory]
    [InlineData("Patience", "DeploymentPatience")]
    [InlineData("DeadLetterAfter", "MaxDeploymentWait")]
    public void Grain_options_bind_by_both_names(string retries, string deployment)
    {
        var (two, three) = (TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(3));
        var bound = Configuration($"{retries}={two}", $"{deployment}={three}").Get<GrainOptions>()!;

        Assert.Equal((two, three), (bound.DeadLetterAfter, bound.MaxDeploymentWait));
        Assert.Equal((two, three), (bound.Patience, bound.DeploymentPatience));
    }

    static IConfiguration Configuration(params string[] entries) => new ConfigurationBuilder().AddCommandLine(entries).Build();

    static ActorClusterOptions OfApplication(params string[] entries)
    {
        var (section, options) = (new ActorClusterSection(Configuration(entries)), new ActorClusterOptions());
        section.Configure(options);
        Assert.Empty(section.Problems);
        return options;
    }

    static ActorClusterOptions OfNode(string[] arguments, string? variable = null, string? value = null)
    {
        var command = new NodeCommand();
        var parsed = command.Parse(arguments);
        Assert.Empty(parsed.Errors);
        return NodeSettings.Read(command, parsed, name => name == variable ? value : null).Options;
    }
}
