using ActorCluster.Cli.Dev;

namespace ActorCluster.Cli.Tests;

public class DevPlanTests
{
    [Fact]
    public void Nodes_have_consecutive_ports_and_each_other_as_seeds()
    {
        var plan = DevPlan.Of(3, 4050, 8080, "data");
        Assert.Equal(new PlannedNode("n2", "127.0.0.1:4051", "127.0.0.1:8081", Path.Combine("data", "n2")), plan.Nodes[1]);
        Assert.Equal(
            [
                "--name", "n1", "--listen", "127.0.0.1:4050", "--http", "127.0.0.1:8080", "--seeds", "127.0.0.1:4050,127.0.0.1:4051,127.0.0.1:4052",
                "--expect", "3", "--data", Path.Combine("data", "n1"), "--partitions", "4",
            ],
            plan.ArgumentsOf(plan.Nodes[0], ["--partitions", "4"]));
        Assert.Equal(ActorClusterOptions.InMemory, DevPlan.Of(1, 4050, 8080, null).Nodes[0].Data);
    }

    [Fact]
    public void An_application_gets_the_same_settings_as_variables()
    {
        var plan = DevPlan.Of(2, 4050, 8080, null);
        var (options, told) = (new ActorClusterOptions(), plan.VariablesOf(plan.Nodes[1]).ToDictionary(
            v => v.Name.Replace("ActorCluster__", "", StringComparison.Ordinal), v => v.Value, StringComparer.Ordinal));
        Assert.All(told, setting => Assert.True(ActorClusterSettings.Find(setting.Key)!.Set(options, setting.Value)));
        Assert.Equal(
            ("n2", "127.0.0.1:4051", "127.0.0.1:8081", 2, ActorClusterOptions.InMemory),
            (options.Name, options.Listen, options.Http, options.Expect, options.DataDirectory));
        Assert.Equal(["127.0.0.1:4050", "127.0.0.1:4051"], options.Seeds);
    }

    [Fact]
    public void An_application_node_gets_valid_settings_and_its_own_web_port()
    {
        var plan = DevPlan.Of(2, 4050, 8080, null).WithApplicationNodes(2, 8082);
        var variables = plan.VariablesOf(plan.ApplicationNodes[1]).ToDictionary(StringComparer.Ordinal);
        Assert.True(variables.Remove("ASPNETCORE_URLS", out var urls));
        var options = new ActorClusterOptions();
        Assert.All(variables, variable => Assert.True(ActorClusterSettings.Find(variable.Key.Split("__")[1])!.Set(options, variable.Value)));
        Assert.Empty(ActorClusterOptionsValidator.Check(options));
        Assert.Equal((false, "app2", "127.0.0.1:8083", "http://127.0.0.1:8083"), (options.Storage, options.Name, options.Http, urls));
        Assert.Equal(["127.0.0.1:4050", "127.0.0.1:4051"], options.Seeds);
    }

    [Fact]
    public void Every_flag_that_the_plan_does_not_set_becomes_a_variable_of_the_application()
    {
        var plan = DevPlan.Of(1, 4050, 8080, null);
        Assert.Equal(
            ActorClusterSettings.All.Select(setting => $"ActorCluster__{setting.Field}").Except(plan.VariablesOf(plan.Nodes[0]).Select(v => v.Name)),
            NodeFlags.VariablesOf([.. ActorClusterSettings.All.SelectMany(setting => new[] { setting.Option, "x" })]).Select(v => v.Name));
        Assert.Equal(
            [("ActorCluster__Partitions", "2"), ("ActorCluster__IssuerRoles", "a=reader")],
            NodeFlags.VariablesOf(["--verbose", "--partitions", "2", "--nonsense", "1", "tokens", "--issuer-roles=a=reader"]));
        Assert.Throws<ArgumentException>(() => NodeFlags.VariablesOf(["--tokens", "--verbose"]).ToList());
    }

    [Fact]
    public void Default_ports_that_are_in_use_are_skipped()
    {
        Assert.Equal(4050, DevPlan.RowFrom(4050, 3, only: false, _ => true));
        Assert.Equal(4060, DevPlan.RowFrom(4050, 3, only: false, port => port != 4052));
        var e = Assert.Throws<ArgumentException>(() => DevPlan.RowFrom(4050, 3, only: true, port => port != 4052));
        Assert.Contains("port 4052 is in use", e.Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => DevPlan.RowFrom(4050, 3, only: false, _ => false));
    }

    [Fact]
    public void The_node_count_is_read_from_the_data_directory() =>
        Assert.Equal(
            2,
            DevPlan.NodesIn(
                "data",
                folder => folder == Path.Combine("data", "n1") || folder == Path.Combine("data", "n2") || folder == Path.Combine("data", "n4")));

    [Fact]
    public void The_node_program_is_searched_next_to_actorctl_and_on_the_path()
    {
        var tool = OperatingSystem.IsWindows() ? "actorcluster-node.exe" : "actorcluster-node";
        var (store, tools, bin) = (Path.Combine("tools", ".store", "actorctl"), "tools", "bin");
        Assert.Equal(
            [Path.Combine(store, "ActorCluster.Node.dll"), Path.Combine(tools, tool), Path.Combine(bin, tool)],
            NodeProgram.Places(store, Path.Combine(tools, "actorctl"), bin));
        var built = Path.Combine("src", "ActorCluster.Cli", "bin", "Release");
        Assert.Contains(Path.Combine("src", "ActorCluster.Node", "bin", "Release", "ActorCluster.Node.dll"), NodeProgram.Places(built, null, null));
    }
}
