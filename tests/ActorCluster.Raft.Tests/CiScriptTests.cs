using System.Diagnostics;

namespace ActorCluster.Raft.Tests;

/// <summary>Runs copies of the CI scripts with a fake <c>dotnet</c>, so that they neither build nor install anything.</summary>
public sealed class CiScriptTests : IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("ci-scripts-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Verifies that the CI script fails, and reports the totals, when a test fails or no test runs.</summary>
    [Theory]
    [InlineData("exit 0", "Passed!  - Failed:     0, Passed:     3, Skipped:     0", 0)]
    [InlineData("exit 1", "Failed!  - Failed:     1, Passed:     2, Skipped:     0", 1)]
    [InlineData("exit 1", "", 1)] // the test host died
    [InlineData("exit 0", "", 1)] // no tests ran
    public void J12_J13_The_script_of_the_checks_fails_when_something_fails(string end, string output, int exitCode)
    {
        if (OperatingSystem.IsWindows()) return;
        var run = Run($"echo '{output}'; {end}", "run");
        Assert.True(exitCode == run.ExitCode, $"exit code {run.ExitCode}:\n{run.Output}");
        Assert.Matches(@"\d+ passed, \d+ failed\s*$", run.Output);
    }

    [Fact]
    public void The_failed_tests_are_listed_again_after_all_other_output()
    {
        if (OperatingSystem.IsWindows()) return;
        var run = Run("echo '  Failed Some.Test(seed: 3) [2 s]'; echo '  its message'; seq 100; exit 1", "run");
        Assert.Matches(@"(?s)\n100\n.*Failed Some.Test\(seed: 3\).*its message", run.Output);
    }

    [Theory]
    [InlineData("leases locks", 1, @"\n\nbuild +ok .*\nleases +FAILED .*\nlocks +ok .*\n\n.*Failed steps: 1")]
    [InlineData("locks 10 7", 0, @"\n\nbuild +ok .*\nlocks +ok .*\n\nFirst seed: 7\. Failed steps: 0")]
    [InlineData("locks lease", 2, "^Unknown step 'lease'")]
    public void The_long_script_runs_the_named_steps_and_continues_after_a_failure(string arguments, int exitCode, string output)
    {
        if (OperatingSystem.IsWindows()) return;
        var run = Run("""[ "$LEASE_SEEDS" != 200 ]""", $"long {arguments}");
        Assert.Matches(output, run.Output);
        Assert.Equal(exitCode, run.ExitCode);
    }

    /// <param name="dotnetTest">The shell commands that replace <c>dotnet test</c>. All other <c>dotnet</c> commands succeed.</param>
    /// <param name="command">The name of the script, and its arguments.</param>
    (int ExitCode, string Output) Run(string dotnetTest, string command)
    {
        var scripts = Directory.CreateDirectory(Path.Combine(_folder, ".ci")).FullName;
        foreach (var name in new[] { "run", "long", "steps" })
            File.Copy(Path.Combine(FaultTableTests.Root, ".ci", name), Path.Combine(scripts, name));
        File.WriteAllText(Path.Combine(scripts, "tools"), "#!/bin/sh\n");
        File.WriteAllText(Path.Combine(scripts, "dotnet"), $"#!/bin/sh\n[ \"$1\" = test ] || exit 0\n{dotnetTest}\n");
        var start = new ProcessStartInfo("bash", ["-c", $"chmod +x .ci/* && PATH=\"$PWD/.ci:$PATH\" .ci/{command} 2>&1"])
        {
            WorkingDirectory = _folder,
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, output);
    }
}
