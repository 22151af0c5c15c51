using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace ActorCluster.Repository.Tests.Guards;

/// <summary>
/// Checks repository rules that the compiler does not: the direction of dependencies, the sources of time and randomness, and line length.
/// </summary>
public partial class ArchitectureTests
{
    /// <summary>
    /// The direct references that each project may have, as in docs/internals/architecture.md. Transitive dependencies follow from these.
    /// </summary>
    static readonly Dictionary<string, string[]> Arrows = new(StringComparer.Ordinal)
    {
        ["ActorCluster.Generator"] = [],
        ["ActorCluster.Protocol"] = [],
        ["ActorCluster.Abstractions"] = ["ActorCluster.Protocol"],
        ["ActorCluster.Remoting"] = [],
        ["ActorCluster.Links"] = ["ActorCluster.Remoting", "ActorCluster.Protocol"],
        ["ActorCluster.TestProvider"] = [],
        ["ActorCluster.Calls"] = ["ActorCluster.Abstractions", "ActorCluster.Links", "ActorCluster.Protocol"],
        ["ActorCluster.Raft"] = ["ActorCluster.Links", "ActorCluster.Remoting", "ActorCluster.Protocol"],
        ["ActorCluster.Membership"] = ["ActorCluster.Raft", "ActorCluster.Protocol"],
        ["ActorCluster.Keyspace"] = ["ActorCluster.Calls", "ActorCluster.Membership", "ActorCluster.Raft", "ActorCluster.Protocol"],
        ["ActorCluster.Grains"] = ["ActorCluster.Keyspace", "ActorCluster.Membership", "ActorCluster.Raft", "ActorCluster.Protocol"],
        ["ActorCluster.Tables"] = ["ActorCluster.Calls", "ActorCluster.Protocol"],
        ["ActorCluster.TableStore"] = ["ActorCluster.Tables", "ActorCluster.Keyspace"],
        ["ActorCluster.Client"] =
            ["ActorCluster.Tables", "ActorCluster.Calls", "ActorCluster.Links", "ActorCluster.Remoting", "ActorCluster.Abstractions"],
        ["ActorCluster.Web"] = ["ActorCluster.Keyspace", "ActorCluster.Tables", "ActorCluster.Calls", "ActorCluster.Links", "ActorCluster.Protocol"],
        ["ActorCluster.Server"] = ["ActorCluster.Client", "ActorCluster.Grains", "ActorCluster.TableStore", "ActorCluster.Web"],
        ["ActorCluster.DynamoDb"] = ["ActorCluster.Server"],
        ["ActorCluster.RocksDb"] = ["ActorCluster.Server"],
        ["ActorCluster.Workflows"] = ["ActorCluster.Server"],
        ["ActorCluster.S3"] = ["ActorCluster.Client"],
        ["ActorCluster.AzureBlobs"] = ["ActorCluster.Client"],
        ["ActorCluster.Sql"] = ["ActorCluster.Client"],
        ["ActorCluster"] = ["ActorCluster.Server", "ActorCluster.DynamoDb", "ActorCluster.RocksDb"],
        ["ActorCluster.Aspire"] = [],
        ["ActorCluster.Templates"] = [],
        ["ActorCluster.SignalR"] = ["ActorCluster.Abstractions"],
        ["ActorCluster.Node"] = ["ActorCluster", "ActorCluster.S3", "ActorCluster.AzureBlobs"],
        ["ActorCluster.Simulation"] = ["ActorCluster", "ActorCluster.TestProvider"],
        // Membership, and Raft through it, for the commands on a data directory only (actorctl raft).
        ["ActorCluster.Cli"] =
        [
            "ActorCluster.Client", "ActorCluster.Membership", "ActorCluster.Protocol", "ActorCluster.S3", "ActorCluster.AzureBlobs",
            "ActorCluster.Sql",
        ],
    };

    [Fact]
    public void Project_references_have_one_direction()
    {
        var projects = Directory.GetDirectories(Path.Combine(SourceTree.Root, "src")).SelectMany(folder => Directory.GetFiles(folder, "*.csproj"));
        Assert.Empty(projects.Select(Path.GetFileNameWithoutExtension).Except(Arrows.Keys, StringComparer.Ordinal));
        var wrong = new List<string>();
        foreach (var (project, allowed) in Arrows)
        {
            var file = XDocument.Load(Path.Combine(SourceTree.Root, "src", project, project + ".csproj"));
            // A reference that only orders the build is not a dependency.
            var references = file.Descendants("ProjectReference").Where(r => r.Attribute("ReferenceOutputAssembly")?.Value != "false").Select(
                r => Path.GetFileNameWithoutExtension(r.Attribute("Include")!.Value));
            wrong.AddRange(references.Where(r => !allowed.Contains(r, StringComparer.Ordinal)).Select(r => $"{project} -> {r}"));
        }

        Assert.Empty(wrong);
    }

    /// <summary>All messages are in one assembly, so project references alone cannot keep a lower layer from using those of an upper one.</summary>
    [Fact]
    public void Transport_consensus_and_membership_know_nothing_of_keys_grains_or_tables()
    {
        string[] layers = ["Remoting", "Links", "Raft", "Membership"];
        var wrong = layers.SelectMany(layer => Lines($"src/ActorCluster.{layer}"))
            // The transport calls these rules for client requests.
            .Where(line => !line.File.StartsWith("src/ActorCluster.Links/Policy/", StringComparison.Ordinal))
            .Where(line => line.IsCode && FeatureMessage().IsMatch(line.Text));

        Assert.Empty(wrong);
    }

    [Fact]
    public void The_node_names_no_type_of_an_optional_package() =>
        Assert.DoesNotContain(
            typeof(ClusterNode).Assembly.GetReferencedAssemblies(),
            assembly => assembly.Name is "ActorCluster.RocksDb" or "ActorCluster.DynamoDb");

    [Fact]
    public void The_engine_does_not_mention_workflows() =>
        Assert.DoesNotContain(Lines("src/ActorCluster.Grains"), line => line.Text.Contains("workflow", StringComparison.OrdinalIgnoreCase));

    [Fact]
    public void Each_folder_of_the_hosting_layer_uses_only_earlier_ones()
    {
        const string Hosting = "src/ActorCluster.Grains/Hosting/";
        string[] order = ["Kinds", "Attachments", "Builds", "Activations", "Directory", "Routing", ""];
        var lines = Lines(Hosting).Where(line => line.IsCode).ToLookup(line => Array.IndexOf(order, FolderOf(line)));
        var wrong =
            from later in lines
            from type in later.Select(line => TopLevelType().Match(line.Text)).Where(match => match.Success).Select(match => match.Groups[1].Value)
            from line in lines.Where(earlier => earlier.Key < later.Key).SelectMany(earlier => earlier)
            where Regex.IsMatch(line.Text, $@"(?<![\w.""]){type}\b")
            select $"{line} uses {type}";

        Assert.Equal(order.Index().Select(folder => folder.Index), lines.Select(folder => folder.Key).Order());
        Assert.Empty(wrong);

        static string FolderOf(SourceLine line) => line.File[Hosting.Length..].Split('/') is [var folder, _, ..] ? folder : "";
    }

    /// <summary>A part that could reach all others would hide its dependencies.</summary>
    [Fact]
    public void No_part_of_the_grain_engine_receives_a_locator()
    {
        string[] roots = ["HostingActor.cs", "GrainHosting.cs", "GrainFeatures.cs"];
        var wrong = Lines("src").Where(line => line.IsCode && !roots.Contains(Path.GetFileName(line.File)) && Locator().IsMatch(line.Text));

        Assert.Empty(wrong);
    }

    /// <summary>The banned-API analyzer guards the Core folders; this test guards their actor shells, which also run in simulations.</summary>
    [Fact]
    public void Shells_take_time_and_randomness_as_dependencies()
    {
        string[] layers = ["Raft", "Membership", "Keyspace", "Grains", "Tables", "TableStore", "Workflows"];
        var wrong = layers.SelectMany(layer => Lines($"src/ActorCluster.{layer}"))
            // The scheduler watches real threads, so it cannot use timers that need the thread pool. Simulations replace it as a whole.
            .Where(line => Path.GetFileName(line.File) != "GrainScheduler.cs")
            // Virtual time stops while workflow code blocks the simulation's only thread.
            .Where(line => Path.GetFileName(line.File) != "BlockingWatch.cs")
            // A client invents the ID of an update, which only has to be unique, and decides no order.
            .Where(line => Path.GetFileName(line.File) != "WorkflowHandle.cs" || !line.Text.Contains("updateId", StringComparison.Ordinal))
            // They also replace the real file system, which waits for other programs to close a file.
            .Where(line => Path.GetFileName(line.File) != "OsFileSystem.cs")
            .Where(line => line.IsCode && HiddenTimeOrChance().IsMatch(line.Text));

        Assert.Empty(wrong);
    }

    [Theory]
    [InlineData("src")]
    [InlineData("tests")]
    [InlineData("examples")]
    public void No_line_of_code_is_wider_than_150_columns(string folder) => Assert.DoesNotContain(Lines(folder), line => line.Text.Length > 150);

    static List<SourceLine> Lines(string folder)
    {
        List<SourceLine> lines =
        [
            .. from path in Directory.EnumerateFiles(Path.Combine(SourceTree.Root, folder), "*.cs", SearchOption.AllDirectories)
               let file = Path.GetRelativePath(SourceTree.Root, path).Replace('\\', '/')
               where !file.Contains("/obj/", StringComparison.Ordinal) && !file.Contains("/bin/", StringComparison.Ordinal)
               from line in File.ReadLines(path).Index()
               select new SourceLine(file, line.Index + 1, line.Item),
        ];
        Assert.NotEmpty(lines);
        return lines;
    }

    [GeneratedRegex(@"Protocol\.(Keyspace|Grains|Tables|Backup)\b|\b(Kv|Grain|Table|DeadLetter)(Request|Reply)\b|\bPlacedGrain\b")]
    private static partial Regex FeatureMessage();

    [GeneratedRegex(@"\b(DateTime(Offset)?\.(Utc)?Now|Thread\.Sleep|Random\.Shared|new Random\(|Guid\.NewGuid|Stopwatch\.|Environment\.TickCount"
        + @"|HashCode\.Combine)|\bTask\.Delay\([^,()]+\)")]
    private static partial Regex HiddenTimeOrChance();

    [GeneratedRegex(@"^(?:[a-z]+ )*(?:class|struct|record|interface|enum) ([A-Z]\w+)")]
    private static partial Regex TopLevelType();

    [GeneratedRegex(@"\bGrainHosting\b")]
    private static partial Regex Locator();

    sealed record SourceLine(string File, int Number, string Text)
    {
        public bool IsCode => !Text.TrimStart().StartsWith("//", StringComparison.Ordinal);

        public override string ToString() => $"{File}:{Number}: {Text.Trim()}";
    }
}
