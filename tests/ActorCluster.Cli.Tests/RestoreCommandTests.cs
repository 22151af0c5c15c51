using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Spectre.Console;

namespace ActorCluster.Cli.Tests;

public sealed class RestoreCommandTests : IDisposable
{
    static readonly DateTimeOffset Now = new(2026, 3, 1, 15, 0, 0, TimeSpan.Zero);

    readonly string _folder = Directory.CreateTempSubdirectory("actorctl-restore-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("2026-03-01T14:05:00.000Z")]
    [InlineData("2026-03-01 14:05:00Z")]
    [InlineData("2026-03-01T15:05+01:00")]
    [InlineData("2026-03-01 09:05:00 -0500")]
    [InlineData("55m ago")]
    public void An_instant_is_accepted(string text) => Assert.Equal(Now.AddMinutes(-55), PointInTime.Parse(text, Now));

    [Theory]
    [InlineData("2026-03-01T14:05:00", "is ambiguous")]
    [InlineData("2026-03-01", "is ambiguous")]
    [InlineData("14:05Z", "is ambiguous")]
    [InlineData("01/02/2026 14:05Z", "is ambiguous")]
    [InlineData("2026-02-30T14:05Z", "is not a valid time")]
    [InlineData("", "is not a valid time")]
    [InlineData("2026-03-01T16:00Z", "is in the future")]
    public void Any_other_time_is_rejected(string text, string expected) =>
        Assert.Contains(expected, Assert.Throws<FormatException>(() => PointInTime.Parse(text, Now)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(true, "yes", false, true)]
    [InlineData(true, null, false, false)]
    [InlineData(true, null, true, true)]
    [InlineData(false, "", false, false)]
    [InlineData(false, null, false, true)]
    public async Task A_restore_over_data_states_what_it_overwrites(bool isContinuous, string? typed, bool hasFlag, bool restores)
    {
        await using var cluster = await StartAsync(isContinuous);
        await cluster.Nodes[0].Kv.AddAsync("count");
        if (isContinuous) await BackedUpAsync(cluster);
        else await RunAsync(cluster, null, "take", _folder);
        var time = (await RunAsync(cluster, null, "list", _folder)).Output.Trim().Split('\n')[^1];
        await cluster.Nodes[0].Kv.AddAsync("count");
        if (isContinuous) await BackedUpAsync(cluster);

        var (code, _, errors) = await RunAsync(cluster, typed, "restore", _folder, "--at", time, $"--yes={hasFlag}");

        Assert.Contains("1 key(s)", errors, StringComparison.Ordinal);
        Assert.Equal(restores ? (ActorCtl.Done, 1L) : (ActorCtl.Failed, 2L), (code, await cluster.Nodes[0].Kv.AddAsync("count", 0)));
    }

    [Fact]
    public async Task A_new_cluster_is_restored_without_a_prompt_and_damage_fails_verification()
    {
        await using (var lost = await StartAsync(isContinuous: true))
        {
            await lost.Nodes[0].Kv.AddAsync("count");
            await BackedUpAsync(lost);
        }

        await using var cluster = await StartAsync(isContinuous: false);
        Assert.Equal(ActorCtl.Done, (await RunAsync(cluster, null, "verify", _folder)).Code);
        Assert.Equal("", (await RunAsync(cluster, "no", "restore", _folder)).Errors);
        Assert.Equal(1, await cluster.Nodes[0].Kv.AddAsync("count", 0));

        var file = Directory.GetFiles(_folder, "data-*").Min(StringComparer.Ordinal)!;
        File.Delete(file);
        var (code, output, _) = await RunAsync(cluster, null, "verify", _folder, "--json");
        var problem = JsonElement.Parse(output).GetProperty("problems")[0].GetString();
        Assert.Equal((ActorCtl.Failed, $"{Path.GetFileName(file)} is missing"), (code, problem));
    }

    [Fact]
    public async Task A_list_marks_the_points_that_the_cluster_has_found_damaged()
    {
        await using var cluster = await StartAsync(isContinuous: true);
        await BackedUpAsync(cluster);
        File.Delete(Directory.GetFiles(_folder, "data-*").Min(StringComparer.Ordinal)!);
        await UntilAsync(() => cluster.Nodes[0].Members().Backup.History?.Gaps.Any(gap => gap.IsDamage) == true);

        var lines = (await RunAsync(cluster, null, "list", _folder)).Output.Trim().Split('\n');

        Assert.Contains("damaged", lines[1], StringComparison.Ordinal);
        Assert.DoesNotContain("damaged", lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_rehearsal_of_the_manual_works()
    {
        await using var production = await StartAsync(isContinuous: true);
        await RunActorCtlAsync(null, ["--node", production.Addresses[0], "kv", "put", "greeting", "hello"]);
        await BackedUpAsync(production);
        await using var copy = await StartAsync(isContinuous: false);
        var page = await File.ReadAllLinesAsync(Path.Combine(AppContext.BaseDirectory, "rehearse-a-restore.md"));
        List<string> outputs = [];

        foreach (var line in page.Where(line => line.StartsWith("actorctl ", StringComparison.Ordinal)))
        {
            var arguments = Regex.Matches(line.Split('#')[0], "\"([^\"]*)\"|\\S+").Skip(1).Select(word => word.Value switch
            {
                "/mnt/backups/shop" => _folder,
                "127.0.0.1:4060" => copy.Addresses[0],
                "\"1m ago\"" => "0s ago",
                var text => text,
            });
            var (code, output, errors) = await RunActorCtlAsync(null, [.. arguments]);
            Assert.True(code == ActorCtl.Done, $"{line} exited with {code}: {output}{errors}");
            outputs.Add(output + errors);
        }

        Assert.Contains(outputs, output => output.Contains("The point is intact", StringComparison.Ordinal));
        Assert.Contains(outputs, output => output.Contains("Deliveries are held", StringComparison.Ordinal));
        Assert.Contains(outputs, output => output.Contains("hello", StringComparison.Ordinal));
        await UntilAsync(() => copy.Nodes[0].Warnings.Any(warning => warning.Contains("backup release", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_backup_is_not_taken_to_a_mistyped_url()
    {
        await using var cluster = await StartAsync(isContinuous: false);

        var (code, _, errors) = await RunAsync(cluster, null, "take", "s3:/bucket/shop");

        Assert.NotEqual(ActorCtl.Done, code);
        Assert.Contains("needs ://", errors, StringComparison.Ordinal);
    }

    Task<InProcessCluster> StartAsync(bool isContinuous) => new ClusterBuilder().InMemory().Partitions(2).DefaultShutdown().Options(options =>
    {
        if (isContinuous) (options.BackupTo, options.BackupInterval) = (_folder, TimeSpan.FromMilliseconds(100));
    }).StartAsync();

    static Task BackedUpAsync(InProcessCluster cluster)
    {
        var nowMs = (ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        return UntilAsync(() => cluster.Nodes[0].Members().Backup.RestorableMs > nowMs);
    }

    /// <summary>Runs a backup command, at a terminal if any text is typed.</summary>
    static Task<(int Code, string Output, string Errors)> RunAsync(InProcessCluster cluster, string? typed, params string[] arguments) =>
        RunActorCtlAsync(typed, ["--node", cluster.Addresses[0], "backup", .. arguments]);

    static async Task<(int Code, string Output, string Errors)> RunActorCtlAsync(string? typed, string[] arguments)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        using var errors = new StringWriter(CultureInfo.InvariantCulture);
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output), Interactive = InteractionSupport.No });
        using var bytes = new MemoryStream();
        var ctl = new ActorCtl(output, errors, console, _ => null)
        {
            CanPrompt = typed is not null,
            Input = new StringReader(typed ?? ""),
            Bytes = (() => Stream.Null, () => bytes),
        };
        var code = await ctl.RunAsync(arguments, CancellationToken.None);
        return (code, output + Encoding.UTF8.GetString(bytes.ToArray()), errors.ToString());
    }
}
