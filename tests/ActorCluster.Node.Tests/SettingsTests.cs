using ActorCluster.Membership;
using Microsoft.Extensions.Configuration;

namespace ActorCluster.Node.Tests;

/// <summary>All missing and invalid settings are reported together, before anything starts.</summary>
public class SettingsTests
{
    static readonly Dictionary<string, string> Good = new(StringComparer.Ordinal)
    {
        ["Name"] = "n1",
        ["Listen"] = "127.0.0.1:4050",
        ["Http"] = "127.0.0.1:8080",
        ["Seeds"] = "127.0.0.1:4050, 127.0.0.1:4051",
        ["Expect"] = "3",
        ["DataDirectory"] = "somewhere",
    };

    static ActorClusterOptions Read(Dictionary<string, string> texts, out IReadOnlyList<OptionProblem> problems) =>
        ActorClusterSettings.Read(setting => texts.GetValueOrDefault(setting.Field), out problems);

    static Dictionary<string, string> With(params (string Field, string Text)[] changes)
    {
        var texts = new Dictionary<string, string>(Good, StringComparer.Ordinal);
        foreach (var (field, text) in changes) texts[field] = text;
        return texts;
    }

    [Fact]
    public void All_missing_required_settings_are_reported_together()
    {
        Read([], out var problems);

        Assert.Equal(["Name", "Listen", "Seeds", "Expect", "DataDirectory"], problems.Select(p => p.Field));
        Assert.All(problems, p => Assert.Contains("is missing; expected ", p.ToString(), StringComparison.Ordinal));
        Assert.Contains(problems, p => p.ToString().StartsWith("DataDirectory (--data) is missing", StringComparison.Ordinal));
    }

    [Fact]
    public void Unreadable_and_forbidden_values_are_named_together_once_per_field()
    {
        Read(With(("Listen", "nowhere"), ("Expect", "three"), ("Partitions", "0"), ("Tick", "50"), ("Seeds", "a:1,b,a:1")), out var problems);

        Assert.Equal(["Listen", "Seeds", "Seeds", "Expect", "Partitions", "Tick"], problems.Select(p => p.Field));
        Assert.Equal("Expect (--expect) is \"three\"; expected a whole number", problems[3].ToString());
        Assert.Equal("Partitions (--partitions) is \"0\"; expected 1 to 1024", problems[4].ToString());
    }

    /// <summary>A set threshold applies whatever a snapshot costs, so no source of settings may write the default back.</summary>
    [Fact]
    public void The_snapshot_threshold_counts_as_set_only_if_it_was_given()
    {
        var section = new ConfigurationBuilder().AddInMemoryCollection([new("ActorCluster:Tick", "40ms")]).Build().GetSection("ActorCluster");
        var configured = new ActorClusterOptions();
        new ActorClusterSection(section).Configure(configured);

        Assert.False(IsSet(configured));
        Assert.False(IsSet(Read(With(("Tick", "40ms")), out _)));
        Assert.True(IsSet(Read(With(("SnapshotEntries", "10000")), out _)));

        static bool IsSet(ActorClusterOptions options) => options.Raft == options.Raft with { SnapshotEntries = options.SnapshotEntries };
    }

    [Fact]
    public void Valid_settings_pass_and_keep_the_defaults()
    {
        var options = Read(Good, out var problems);

        Assert.Empty(problems);
        Assert.Equal(["127.0.0.1:4050", "127.0.0.1:4051"], options.Seeds);
        Assert.Equal((16, 3, 10_000), (options.Partitions, options.ReplicationFactor, options.SnapshotEntries));
        Assert.Equal("127.0.0.1:4050", options.AdvertisedAddress);
    }

    [Fact]
    public void A_wildcard_listen_address_requires_an_advertised_address()
    {
        Read(With(("Listen", "0.0.0.0:4050"), ("Insecure", "true")), out var problems);
        Assert.Equal("Advertise", Assert.Single(problems).Field);

        Read(With(("Listen", "0.0.0.0:4050"), ("Advertise", "node-1.example:4050"), ("Insecure", "true")), out problems);
        Assert.Empty(problems);
    }

    [Theory]
    [InlineData("SyncInterval", "51ms", "0s to 50ms")] // above a tick
    [InlineData("ElectionTicksMin", "5", "HeartbeatTicks")] // below three heartbeats
    [InlineData("GracePeriod", "10ms", "1s")]
    [InlineData("Http", "127.0.0.1:4050", "different port")]
    [InlineData("Name", "has space", "A-Z")]
    [InlineData("ReplicationFactor", "9", "7")]
    [InlineData("Zone", "eu west", "A-Z")]
    [InlineData("Roles", "a b", "at most 16 roles")]
    public void An_invalid_value_is_reported_with_the_allowed_values(string field, string text, string allowed)
    {
        Read(With((field, text)), out var problems);

        var problem = Assert.Single(problems);
        Assert.Equal((field, text), (problem.Field, problem.Value));
        Assert.Contains(allowed, problem.Allowed, StringComparison.Ordinal);
    }

    [Fact]
    public void The_table_of_settings_covers_every_option_and_its_defaults_read_back()
    {
        var options = new ActorClusterOptions();
        var settable = options.GetType().GetProperties().Where(p => p.SetMethod is not null && !IsLayer(p.PropertyType)).Select(p => p.Name);
        Assert.Equal(settable.Order(StringComparer.Ordinal), ActorClusterSettings.All.Select(s => s.Field).Order(StringComparer.Ordinal));

        foreach (var setting in ActorClusterSettings.All.Where(s => s.Placeholder is "N" or "TIME" && s.Default.Length > 0))
        {
            var property = typeof(ActorClusterOptions).GetProperty(setting.Field)!;
            var before = property.GetValue(options);
            Assert.True(setting.Set(options, setting.Default));
            Assert.Equal(before, property.GetValue(options));
        }

        static bool IsLayer(Type type) => type.Name.EndsWith("Options", StringComparison.Ordinal);
    }

    [Fact]
    public void The_advertised_address_is_never_a_wildcard()
    {
        var options = Read(With(("Listen", "0.0.0.0:4050"), ("Advertise", "pod-1:4050"), ("Http", "0.0.0.0:8080")), out _);
        Assert.Equal(("pod-1:4050", "pod-1:8080"), (options.AdvertisedAddress, options.AdvertisedHttp));
        options = Read(Good, out _);
        Assert.Equal("127.0.0.1:8080", options.AdvertisedHttp);
    }

    [Fact]
    public void A_copy_has_every_setting()
    {
        var options = new ActorClusterOptions { Name = "n1", Seeds = ["a:1"], Tick = TimeSpan.FromSeconds(1), Partitions = 7, Removal = "nobody" };
        options.Raft = options.Raft with { MaxClockDrift = 0.015, MaxPendingReads = 5 };
        var copy = new ActorClusterOptions();
        options.CopyTo(copy);
        Assert.All(typeof(ActorClusterOptions).GetProperties(), p => Assert.Equal(p.GetValue(options), p.GetValue(copy)));
    }

    /// <summary>This is what hosts that read their own configuration do.</summary>
    [Fact]
    public void Settings_can_be_bound_from_a_configuration()
    {
        var texts = new Dictionary<string, string?>
        {
            ["Name"] = "n1",
            ["Seeds:0"] = "a:1",
            ["Seeds:1"] = "b:1",
            ["Tick"] = "00:00:00.1",
            ["Removal"] = "manual",
            ["Raft:MaxPendingReads"] = "5",
            ["Keyspace:MaxInFlight"] = "6",
        };
        var options = new ActorClusterOptions();
        new ConfigurationBuilder().AddInMemoryCollection(texts).Build().Bind(options);
        Assert.Equal(("n1", TimeSpan.FromMilliseconds(100), "manual"), (options.Name, options.Tick, options.Removal));
        Assert.Equal(["a:1", "b:1"], options.Seeds);
        Assert.Equal((5, 6, 16, "default"), (options.Raft.MaxPendingReads, options.Keyspace.MaxInFlight, options.Partitions, options.Zone));
    }

    /// <summary>Programs use both forms.</summary>
    [Fact]
    public void Settings_of_a_layer_are_in_its_record_and_under_their_short_names()
    {
        var seven = TimeSpan.FromSeconds(7);
        var options = new ActorClusterOptions { HeartbeatTicks = 3, RequestTimeout = seven, Removal = "manual" };
        options.GossipInterval = TimeSpan.FromSeconds(1);
        options.Roles.Add("web");
        options.Seeds.Add("a:1");
        Assert.Equal((3, seven, seven), (options.Raft.HeartbeatTicks, options.Keyspace.RequestTimeout, options.Grains.RequestTimeout));
        Assert.Equal(("manual", 1000), (RemovalPolicies.Text(options.Membership.Removal), options.Membership.Gossip.IntervalMs));
        Assert.Equal(["web", "a:1"], options.Membership.Roles.Concat(options.Membership.Seeds));

        options.Raft = options.Raft with { HeartbeatTicks = 4 };
        options.Log = options.Log with { MaxLogBytes = 1L << 30 };
        Assert.Equal((4, 1024), (options.HeartbeatTicks, options.MaxLogMegabytes));

        options.Removal = "nobody";
        Assert.Equal("nobody", options.Removal);
        Assert.Contains(ActorClusterOptionsValidator.Check(options), p => p.Field == "Removal");
    }

    [Theory]
    [InlineData("[::1]:80", "::1", 80)]
    [InlineData("node-1.svc:4050", "node-1.svc", 4050)]
    public void Host_and_port_are_read_and_written_back(string text, string host, int port)
    {
        Assert.True(HostPort.TryParse(text, out var place));
        Assert.Equal(new HostPort(host, port), place);
        Assert.Equal(text, place.ToString());
    }

    [Theory]
    [InlineData("")]
    [InlineData("host")]
    [InlineData("host:")]
    [InlineData(":80")]
    [InlineData("host:65536")]
    [InlineData("ho st:80")]
    [InlineData("::1:80")]
    public void An_invalid_host_and_port_is_rejected(string text) => Assert.False(HostPort.TryParse(text, out _));
}
