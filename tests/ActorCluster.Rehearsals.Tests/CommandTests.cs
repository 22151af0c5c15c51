using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Grains;
using Shop.Holders;
using Xunit.Abstractions;
using static ActorCluster.Rehearsals.Tests.WrittenBackup;

namespace ActorCluster.Rehearsals.Tests;

/// <summary>Runs the executable of a web application, which has no code for rehearsals, with the option of the command.</summary>
public sealed class CommandTests(ITestOutputHelper log) : IDisposable
{
    const long Mebibyte = 1024 * 1024;
    const string TallyState = """{"Count":12345}""";

    readonly WrittenBackup _backup = new();

    string Rehearse => $"--ActorCluster:Rehearse={_backup.Folder}";

    public void Dispose() => _backup.Dispose();

    [Fact]
    public async Task A_problem_fails_the_command_unless_its_kind_is_skipped()
    {
        _backup.Write([Grain("gone", "a\nb", TallyState), Grain("tally", "new", TallyState), Grain("tally", "old", """{"Count":"Confidential"}""")]);

        var failed = await RunAsync(Rehearse);
        var skipped = await RunAsync(Rehearse, "--ActorCluster:RehearseSkip", "gone,tally");

        Assert.Equal((1, 0), (failed.Code, skipped.Code));
        Assert.Collection(
            failed.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
            line => Assert.Equal("Problems:", line),
            line => Assert.Equal(@"gone: 1 would fail. A grain is stored, but this build has no grain class for the kind. Examples: a\nb", line),
            line => Assert.Matches(@"^tally: 1 would fail\. The state cannot be read: \w+ at TallyState\.Count\. Examples: old$", line),
            line => Assert.Matches(@"^Checked the backup of .* Grains: 3, .* Problems: 2\.$", line));
        Assert.Contains("[####################] 1 of 1 partitions", failed.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Data_that_cannot_be_checked_has_its_own_exit_code()
    {
        await using var cluster = new BackupSource();
        await cluster.StartAsync(services => services.AddGrain<ListHolderGrain>("tally"));
        await cluster.Grains.GetGrain<IHolder>("a", "tally").Touch();
        await cluster.TakeManualAsync();

        var run = await RunAsync($"--ActorCluster:Rehearse={cluster.Manual}");

        Assert.Contains("tally: 1 not checked. No field or property declares the collection 'lines'", run.Output, StringComparison.Ordinal);
        Assert.Equal(3, run.Code);
    }

    [Fact]
    public async Task A_rollback_fails_for_a_state_of_a_later_version()
    {
        _backup.Write([new GrainState(Grain("tally", "a", TallyState)) { StateVersion = 3 }]);

        Assert.Contains("The state has version 3, but this build has version 0", (await RunAsync(Rehearse)).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_safe_rollback_passes_with_an_encrypted_backup_and_lists_what_it_does_not_read()
    {
        _backup.Write([Grain("tally", "a", """{"Count":1,"Email":"Confidential"}""")]);
        var (key, encrypted) = (Path.Combine(_backup.Folder, "key"), Path.Combine(_backup.Folder, "encrypted"));
        var files = Directory.GetFiles(_backup.Folder);
        await File.WriteAllTextAsync(key, new string('k', 32));
        var place = new BackupFolder(encrypted).WithKey(key);
        foreach (var file in files) await place.TryCreateAsync(Path.GetFileName(file), await File.ReadAllBytesAsync(file), Soon);

        var run = await RunAsync($"--ActorCluster:Rehearse={encrypted}", $"--ActorCluster:BackupKey={key}");

        Assert.Contains("1 would keep a value unread. TallyState does not declare the stored property 'Email'", run.Output, StringComparison.Ordinal);
        Assert.Contains("Unread: 1, not checked: 0. Problems: 0.", run.Output, StringComparison.Ordinal);
        Assert.Equal(0, run.Code);
    }

    [Fact]
    public async Task An_application_node_does_not_connect_to_its_seeds()
    {
        using var seed = new TcpListener(IPAddress.Loopback, port: 0);
        seed.Start();
        _backup.Write([Grain("tally", "a", TallyState)]);

        var run = await RunAsync(Rehearse, "--ActorCluster:Storage=false", $"--ActorCluster:Seeds={seed.LocalEndpoint}");

        Assert.Equal((0, false), (run.Code, seed.Pending()));
    }

    [Theory]
    [InlineData("--ActorCluster:Rehearsal=monday", "--ActorCluster:Rehearsal is not a valid option")]
    [InlineData("--ActorCluster:RehearseSample=5%", "'5%' is not a valid fraction")]
    [InlineData("--ActorCluster:RehearseSample=5", "The sample is 5")]
    [InlineData("--ActorCluster:RehearseSample=1", "does not contain a complete backup")]
    public async Task A_rehearsal_that_cannot_run_has_its_own_exit_code(string argument, string error)
    {
        var run = await RunAsync(Rehearse, argument);

        Assert.Equal((2, ""), (run.Code, run.Output));
        Assert.Contains(error, run.Errors, StringComparison.Ordinal);
    }

    /// <summary>The manual backup has a single partition, which is the worst case. A node restores it, and then writes the continuous one.</summary>
    [Fact]
    public async Task Many_grains_are_checked_within_256_MB()
    {
        var count = Sweep.Size("REHEARSED_GRAINS", usual: 5_000, large: 1_000_000);
        var state = $$"""{"Count":12345,"Note":"{{new string('x', 200)}}"}""";
        _backup.Write(Enumerable.Range(0, count).Select(i => Grain("tally", $"customer-{i:D9}", i % 10 == 0 ? state : TallyState)));
        await using var cluster = new BackupSource();
        await cluster.StartAsync(_ => { });
        await cluster.Client.Backups.RestoreAsync(new BackupFolder(_backup.Folder));
        await cluster.AwaitPointAsync();
        await cluster.StopAsync();

        foreach (var backup in new[] { _backup.Folder, cluster.Continuous })
        {
            var began = Stopwatch.GetTimestamp();
            var run = await RunAsync($"--ActorCluster:Rehearse={backup}");
            log.WriteLine($"{backup}: {count} grains in {Stopwatch.GetElapsedTime(began).TotalSeconds:F1} s, peak {run.Peak / Mebibyte} MiB");

            Assert.Contains($"tally: {count / 10} would keep a value unread", run.Output, StringComparison.Ordinal);
            Assert.Contains($"Grains: {count},", run.Output, StringComparison.Ordinal);
            Assert.InRange(run.Peak, 1, 256_000_000);
        }
    }

    /// <summary>Runs the application with the heap limit that .NET chooses in a container of 256 MiB.</summary>
    static async Task<(int Code, string Output, string Errors, long Peak)> RunAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", [typeof(TallyApp.TallyGrain).Assembly.Location, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["DOTNET_GCHeapHardLimit"] = $"0x{192 * Mebibyte:X}" },
        };
        using var process = Process.Start(start)!;
        try
        {
            var (output, errors, peak) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync(), 0L);
            await UntilAsync(() =>
            {
                peak = Math.Max(peak, PeakOf(process));
                return process.HasExited;
            });
            return (process.ExitCode, await output, await errors, peak);
        }
        finally
        {
            process.Kill();
        }
    }

    static long PeakOf(Process process)
    {
        try
        {
            process.Refresh();
            return process.PeakWorkingSet64;
        }
        catch (InvalidOperationException)
        {
            return 0; // The process has exited.
        }
    }
}
