using System.Text.RegularExpressions;

namespace ActorCluster.Repository.Tests.Guards;

/// <summary>Validates tests/FAULTS.md, which names the tests that cover each failure scenario.</summary>
public sealed partial class FaultTableTests
{
    [Fact]
    public void Every_row_is_unique_states_its_scenario_and_names_a_test()
    {
        var rows = ReadRows();
        Assert.Empty(rows.CountBy(row => (row.Section, row.Id)).Where(count => count.Value > 1).Select(count => count.Key));
        foreach (var (section, id, scenario, expected, tests) in rows)
        {
            Assert.True(scenario.Length >= 10 && expected.Length >= 10, $"{section}, row {id} must state a scenario and the expected behavior");
            Assert.True(Names(tests).Any(), $"{section}, row {id} names no test");
        }
    }

    [Fact]
    public void Every_named_test_exists()
    {
        var tests = TestsOfTheSources();
        var missing = ReadRows().SelectMany(row => Names(row.Tests).Where(name => !tests.Contains(name)).Select(name => $"{row.Id}: {name}"));
        Assert.Empty(missing);
    }

    /// <summary>Returns the rows of all tables. A malformed row fails the test, so that it cannot escape the checks.</summary>
    static List<(string Section, string Id, string Scenario, string Expected, string Tests)> ReadRows()
    {
        List<(string Section, string Id, string Scenario, string Expected, string Tests)> rows = [];
        var section = "";
        foreach (var line in File.ReadLines(Path.Combine(SourceTree.Root, "tests", "FAULTS.md")))
        {
            if (line.StartsWith("## ", StringComparison.Ordinal)) section = line[3..];
            if (!line.StartsWith("| ", StringComparison.Ordinal) || line.StartsWith("| ID |", StringComparison.Ordinal)) continue;
            var match = Row().Match(line);
            Assert.True(match.Success, $"Malformed row in tests/FAULTS.md: {line}");
            var cells = match.Groups;
            rows.Add((section, cells["id"].Value, cells["scenario"].Value, cells["expected"].Value, cells["tests"].Value));
        }

        Assert.NotEmpty(rows);
        return rows;
    }

    static IEnumerable<string> Names(string tests) => Name().Matches(tests).Select(match => match.Groups["name"].Value);

    /// <summary>
    /// Returns the names of the test methods, test classes and scripts of all test projects, and of the injected faults that the simulation must
    /// detect.
    /// </summary>
    static HashSet<string> TestsOfTheSources()
    {
        var tests = new HashSet<string>(StringComparer.Ordinal);
        var ignored = new[] { "bin", "obj" }.Select(f => $"{Path.DirectorySeparatorChar}{f}{Path.DirectorySeparatorChar}").ToArray();
        foreach (var file in Directory.EnumerateFiles(Path.Combine(SourceTree.Root, "tests"), "*", SearchOption.AllDirectories))
        {
            if (ignored.Any(f => file.Contains(f, StringComparison.Ordinal))) continue;
            if (file.EndsWith(".txt", StringComparison.Ordinal)) tests.Add(Path.GetFileName(file));
            if (!file.EndsWith("Tests.cs", StringComparison.Ordinal) && !file.Contains("Tests.", StringComparison.Ordinal)
                && !file.EndsWith("Scenarios.cs", StringComparison.Ordinal))
                continue;
            foreach (Match match in Declared().Matches(File.ReadAllText(file))) tests.Add(match.Groups["name"].Value);
        }

        return tests;
    }

    [GeneratedRegex(@"^\| (?<id>[A-Z]\d+) \|(?<scenario>[^|]*)\|(?<expected>[^|]*)\|(?<tests>[^|]*)\|$")]
    private static partial Regex Row();

    [GeneratedRegex("`(?<name>[A-Za-z0-9_.]+)`")]
    private static partial Regex Name();

    [GeneratedRegex(@"\[InlineData\(InjectedFault\.(?<name>\w+)|\bpublic (?:static |async )*(?:void|Task) (?<name>\w+)\(|\bclass (?<name>\w+Tests)\b"
        + @"|InjectedFault\.(?<name>\w+)")]
    private static partial Regex Declared();
}
