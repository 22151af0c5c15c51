using System.Globalization;
using System.Text;
using ActorCluster.Node.Startup;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Node.Tests;

/// <summary>A node applies each setting as given, or reports it and does not start.</summary>
public sealed class ConfigurationInputTests : IDisposable
{
    static readonly string[] Required =
        ["--name", "n1", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--seeds", "127.0.0.1:1", "--expect", "1", "--data", "memory:"];

    readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("""{"Tokens":true}""", "Tokens")]
    [InlineData("""{"ActorCluster":{"Zone":"a"},"cluster-secret":"file"}""", "ClusterSecret")]
    [InlineData("""{"ActorClustr":{"Tokens":true}}""", "ActorClustr")]
    [InlineData("""{"Node":{"ActorCluster":{"Tokens":true}}}""", "Node")]
    [InlineData("""{}""", "ActorCluster")]
    [InlineData("""{"ActorCluster":"Tokens=true"}""", "ActorCluster")]
    [InlineData("""{"ActorCluster":{"Tokns":true}}""", "Tokens")]
    [InlineData("""{"ActorCluster":{"Tokens":{"Http":{"Required":true}}}}""", "Tokens")]
    [InlineData("""{"ActorCluster":{"Roles":["a",{"Name":"b"}]}}""", "Roles")]
    [InlineData("""{"ActorCluster":{"BackupInterval":"30:00"}}""", "ambiguous: 00:30:00 for minutes and seconds")]
    [InlineData("""{"Logging":{"LogLevel":{"Default":"Loud"}}}""", "Logging:LogLevel:Default")]
    public void A_file_whose_settings_would_be_ignored_is_rejected(string json, string named) =>
        Assert.Contains(Read(json).Problems, problem => problem.Contains(named, StringComparison.Ordinal));

    [Theory]
    [InlineData("""{"Logging":{"LogLevel":{"Default":"Info"}}}""", "Logging:LogLevel:Default", "Information")]
    [InlineData("""{"Logging":{"Console":{"LogLevel":{"Proto":"WARN"}}}}""", "Logging:Console:LogLevel:Proto", "Warning")]
    [InlineData("""{"Logging":{"LogLevel":"fatal"}}""", "Logging:LogLevel:Default", "Critical")]
    public void Common_names_of_log_levels_are_accepted(string json, string key, string level)
    {
        var settings = Read(json);
        Assert.Empty(settings.Problems);
        Assert.Equal(level, settings.Configuration[key]);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void A_file_may_have_a_byte_order_mark_other_sections_and_common_names_of_flags(string encoding)
    {
        var settings = Read("""{"ActorCluster":{"LeaseReads":"yes","Metrics":0},"Shop":{"Name":"x"}}""", Encoding.GetEncoding(encoding));
        Assert.Empty(settings.Problems);
        Assert.Equal((true, false), (settings.Options.LeaseReads, settings.Options.Metrics));
    }

    [Fact]
    public void A_duration_with_one_colon_is_read_as_hours_and_minutes()
    {
        var settings = Read("""{"ActorCluster":{"GrainIdle":"00:30"}}""");
        Assert.Empty(settings.Problems);
        Assert.Equal(TimeSpan.FromMinutes(30), settings.Options.GrainIdle);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\u00ef\u00bb\u00bf")]
    public void A_file_that_is_not_Unicode_is_rejected(string mark)
    {
        var problems = Read(mark + """{"ActorCluster":{"IssuerRoleClaim":"rôle"}}""", Encoding.Latin1).Problems;
        Assert.Contains("UTF-8", Assert.Single(problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"ActorCluster":{"ClusterSecret":"0123456789abcdef/hunter2/0123456789abcdef"}}""")]
    [InlineData("""{"ActorCluster":{"DynamoDbKeys":"AKIA0123456789 hunter20123456789"}}""")]
    [InlineData("""{"ActorCluster":{"TlsKey":"-----BEGIN PRIVATE KEY-----\nhunter2","TlsCertificate":"a.crt","TlsAuthority":"b.crt"}}""")]
    [InlineData("""{"ActorCluster":{"DynamoDbS3":"s3://key:hunter2@127.0.0.1:1"}}""")]
    [InlineData("""{"ActorCluster":{"Token":"actk_hunter2"}}""")]
    public void A_misplaced_secret_is_not_printed(string json)
    {
        var problems = Read(json).Problems;
        Assert.NotEmpty(problems);
        Assert.DoesNotContain("hunter2", string.Concat(problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("@FILE")]
    [InlineData("--zone")]
    [InlineData("--zone a --zone b")]
    [InlineData("--config")]
    [InlineData("--config=")]
    [InlineData("--zone @FILE")]
    [InlineData("--\u001b[2J")]
    public async Task A_wrong_command_line_exits_with_2(string line)
    {
        await File.WriteAllTextAsync(_file, "--version");
        var errors = await FailAsync(["--partitions=0", .. line.Split(' ').Select(word => word.Replace("FILE", _file, StringComparison.Ordinal))]);
        Assert.DoesNotContain('\u001b', errors);
        if (line.Contains('@', StringComparison.Ordinal)) Assert.Contains("@" + _file, errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("OlderKeys", "--older-keys", "ACTORCLUSTER_OLDER_KEYS", "LegacyKeyValueApi")]
    [InlineData("OlderRaft", "--older-raft", "ACTORCLUSTER_OLDER_RAFT", "LegacyRaftApi")]
    [InlineData("OlderTables", "--older-tables", "ACTORCLUSTER_OLDER_TABLES", "LegacyTableApi")]
    public async Task A_removed_name_stops_the_start(string key, string flag, string variable, string replacement)
    {
        Assert.Contains(replacement, Assert.Single(Read($$$"""{"ActorCluster":{"{{{key}}}":"127.0.0.1:0"}}""").Problems), StringComparison.Ordinal);
        Assert.Contains(flag, await FailAsync([flag, "127.0.0.1:0"]), StringComparison.Ordinal);

        var problems = new List<string>();
        UnknownVariables.Check([variable], _ => "127.0.0.1:0", problems, warnings: []);
        Assert.Contains(ActorClusterSettings.Find(replacement)!.Variable, Assert.Single(problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("StrictJson", "--strict-json", "ACTORCLUSTER_STRICT_JSON")]
    [InlineData("StrictLifecycle", "--strict-lifecycle", "ACTORCLUSTER_STRICT_LIFECYCLE")]
    public async Task A_removed_switch_stops_the_start(string key, string flag, string variable)
    {
        Assert.Contains(key, Assert.Single(Read($$$"""{"ActorCluster":{"{{{key}}}":false}}""").Problems), StringComparison.Ordinal);
        Assert.Contains(flag, await FailAsync([flag, "false"]), StringComparison.Ordinal);

        var problems = new List<string>();
        UnknownVariables.Check([variable], _ => "false", problems, warnings: []);
        Assert.Contains(variable, Assert.Single(problems), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_setting_that_a_library_rejects_exits_with_2()
    {
        await File.WriteAllTextAsync(_file, """{"Logging":{"Console":{"MaxQueueLength":"many"}}}""");
        Assert.Contains("MaxQueueLength", await FailAsync(["--config", _file]), StringComparison.Ordinal);
    }

    [Fact]
    public void An_extreme_number_or_time_is_kept_exactly_or_rejected()
    {
        string[] numbers = ["-2147483648", "-1", "4097", "4294968", "2147483647"];
        string[] times = ["1ms", "2147483647ms", "4294968s", "2000000h", "10675199.00:00:00"];
        var changed = new List<string>();
        foreach (var setting in ActorClusterSettings.All.Where(s => s.Placeholder is "N" or "TIME"))
        {
            foreach (var text in setting.Placeholder == "N" ? numbers : times)
            {
                var options = ActorClusterSettings.Read(s => s == setting ? text : null, out var problems);
                object given = ActorClusterSettings.TryTime(text, out var time) ? time : int.Parse(text, CultureInfo.InvariantCulture);
                var kept = typeof(ActorClusterOptions).GetProperty(setting.Field)!.GetValue(options);
                if (!problems.Any(p => p.Field == setting.Field) && !given.Equals(kept)) changed.Add($"{setting.Field}: {text} became {kept}");
            }
        }

        Assert.True(changed.Count == 0, string.Join("; ", changed));
    }

    [Fact]
    public void The_console_log_escapes_control_characters()
    {
        using var line = new StringWriter();
        var entry = new LogEntry<string>(LogLevel.Warning, "Tables", default, "table \u001b[2J", new IOException("\u009b1m"), (text, _) => text);
        new ShortConsoleFormatter(TimeProvider.System).Write(entry, null, line);
        Assert.Matches(@"^\d{4}-\d\d-\d\dT[\d:.]{12}Z warn ", line.ToString());
        Assert.EndsWith("table \\u001b[2J | System.IO.IOException: \\u009b1m\n", line.ToString(), StringComparison.Ordinal);
    }

    NodeSettings Read(string json, Encoding? encoding = null)
    {
        File.WriteAllText(_file, json, encoding ?? new UTF8Encoding(false));
        var command = new NodeCommand();
        return NodeSettings.Read(command, command.Root.Parse([.. Required, "--config", _file]), _ => null);
    }

    static async Task<string> FailAsync(string[] args)
    {
        using var errors = new StringWriter();
        Assert.Equal(ExitCode.WrongSettings, await NodeProcess.RunAsync([.. Required, .. args], _ => null, TextWriter.Null, errors));
        return errors.ToString();
    }
}
