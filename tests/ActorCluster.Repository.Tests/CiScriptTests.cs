using System.Diagnostics;
using System.Text.RegularExpressions;

namespace ActorCluster.Repository.Tests;

/// <summary>Runs copies of the CI scripts with a fake <c>dotnet</c>, so that they neither build nor install anything.</summary>
public sealed class CiScriptTests : IDisposable
{
    const string ThreePass = "echo 'Passed!  - Failed:     0, Passed:     3, Skipped:     0'";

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
    [InlineData("", "cpu processes+timeouts", 6)]
    [InlineData("cpu", "cpu", 3)]
    [InlineData("timeouts processes", "processes+timeouts", 3)]
    [InlineData("lint", "", 0)]
    public void The_script_runs_each_named_part_once(string arguments, string runs, int passed)
    {
        if (OperatingSystem.IsWindows()) return;
        var run = Run($"echo \"$*\"; {ThreePass}", $"run {arguments}");
        var parts = Regex.Matches(run.Output, @"TestCosts=(\S+)").Select(match => match.Groups[1].Value);
        Assert.Equal(runs.Split(' ', StringSplitOptions.RemoveEmptyEntries).Order(), parts.Order());
        Assert.EndsWith($"\n{passed} passed, 0 failed\n", run.Output);
        Assert.Equal(0, run.ExitCode);
    }

    [Theory]
    [InlineData("cpu", $"{ThreePass}; exit 1", 6)] // one of its test hosts died
    [InlineData("cpu", "exit 0", 3)]
    [InlineData("processes", "exit 0", 3)]
    public void A_part_that_crashes_or_is_empty_fails_the_script_while_the_others_pass(string part, string behavior, int passed)
    {
        if (OperatingSystem.IsWindows()) return;
        var run = Run($"case \"$*\" in *TestCosts={part}*) {behavior};; esac; {ThreePass}", "run");
        Assert.EndsWith($"\n{passed} passed, 1 failed\n", run.Output);
        Assert.Equal(1, run.ExitCode);
    }

    [Theory]
    [InlineData("", "NotExecuted", "SomeTests.One", 0, "lists all 1 skipped")]
    [InlineData("", "NotExecuted", "", 1, "SomeTests.One was skipped")]
    [InlineData("cpu", "NotExecuted", "", 1, "SomeTests.One was skipped")]
    [InlineData("", "Passed", "SomeTests.Gone", 1, "SomeTests.Gone, which does not exist")]
    [InlineData("cpu", "Passed", "SomeTests.OfAnotherPart", 0, "lists all 0 skipped")]
    public void A_skipped_test_must_be_listed_and_a_listed_test_must_exist(string part, string outcome, string listed, int failed, string text)
    {
        if (OperatingSystem.IsWindows()) return;
        var run = Run(ThreePass, $"run {part}", outcome, listed);
        Assert.Contains(text, run.Output, StringComparison.Ordinal);
        Assert.EndsWith($" passed, {failed} failed\n", run.Output);
        Assert.Equal(failed, run.ExitCode);
    }

    [Fact]
    public void The_workflow_has_a_job_for_each_part()
    {
        if (OperatingSystem.IsWindows()) return;
        var parts = Run("", "run --list").Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Contains($"part: [{string.Join(", ", parts)}]", Read(".github/workflows/ci.yml"));
    }

    [Fact]
    public void The_script_builds_the_release_that_its_upgrade_test_needs()
    {
        var last = Read(".ci/support/releases.tsv").TrimEnd().Split('\n')[^1].Split('\t')[0];
        Assert.Matches($@"FullSuite\.Variable\)\]\n.*\n.*\(""{last}""", Read("tests/ActorCluster.Compatibility.Tests/ReleaseUpgradeTests.cs"));
    }

    [Theory]
    [InlineData("raft tables", 1, @"\n\nbuild +ok .*\nraft +FAILED .*\ntables +ok .*\n\n.*Failed steps: 1")]
    [InlineData("tables 10 7", 0, @"\n\nbuild +ok .*\ntables +ok .*\n\nFirst seed: 7\. Failed steps: 0")]
    [InlineData("1/2 tools engine raft tables", 0, @"\n\ntools +ok .*\nbuild +ok .*\nengine +ok .*\ntables +ok .*\n\n")]
    [InlineData("2/2 tools engine raft tables", 1, @"\n\ntools +ok .*\nbuild +ok .*\nraft +FAILED .*\n\n")]
    [InlineData("3/2", 2, "^Unknown step '3/2'")]
    [InlineData("tables table", 2, "^Unknown step 'table'")]
    public void The_long_script_runs_the_named_steps_and_continues_after_a_failure(string arguments, int exitCode, string output)
    {
        if (OperatingSystem.IsWindows()) return;
        var run = Run("""case "$LARGE_SWEEPS $*" in 1*Raft.Tests*) exit 1;; esac""", $"long {arguments}");
        Assert.Matches(output, run.Output);
        Assert.Equal(exitCode, run.ExitCode);
    }

    static string Read(string path) => File.ReadAllText(Path.Combine(SourceTree.Root, path));

    /// <param name="dotnetTest">The shell commands that replace <c>dotnet test</c>. All other <c>dotnet</c> commands succeed.</param>
    /// <param name="command">The name of the script, and its arguments.</param>
    /// <param name="outcome">The outcome of the only test in the results.</param>
    /// <param name="listed">The test that may be skipped.</param>
    (int ExitCode, string Output) Run(string dotnetTest, string command, string outcome = "Passed", string listed = "")
    {
        var scripts = Directory.CreateDirectory(Path.Combine(_folder, ".ci", "support")).FullName;
        Directory.CreateDirectory(Path.Combine(_folder, "tests"));
        foreach (var path in new[] { ".ci/run", ".ci/long", ".ci/support/steps", ".ci/support/releases.tsv", ".ci/support/skips" })
            File.WriteAllText(Path.Combine(_folder, path), Read(path));
        foreach (var name in new[] { "tools", "release", "precompiled", "times" })
            File.WriteAllText(Path.Combine(scripts, name), "#!/bin/sh\n");
        File.WriteAllText(Path.Combine(_folder, "tests", "Skipped.txt"), $"# A comment\n{listed}\n");
        File.WriteAllText(Path.Combine(_folder, "results.trx"), $"""
            <TestRun xmlns="http://microsoft.com/schemas/VisualStudio/TeamTest/2010">
              <Results><UnitTestResult testId="1" outcome="{outcome}" /></Results>
              <TestDefinitions><UnitTest id="1"><TestMethod className="ActorCluster.SomeTests" name="One" /></UnitTest></TestDefinitions>
            </TestRun>
            """);
        File.WriteAllText(
            Path.Combine(scripts, "dotnet"),
            $"#!/bin/sh\n[ \"$1\" = test ] || exit 0\nmkdir -p TestResults\ncp results.trx TestResults/ci-all.trx\n{dotnetTest}\n");
        var start = new ProcessStartInfo("bash", ["-c", $"chmod -R +x .ci && PATH=\"$PWD/.ci/support:$PATH\" .ci/{command} 2>&1"])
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
