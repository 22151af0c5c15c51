using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text.Json;
using System.Xml.Linq;

namespace ActorCluster.Packages.Tests;

[Collection(InstallationCollection.Name)]
public class PackageContentsTests(Installation installed)
{
    const string Everything = "ActorCluster";

    static readonly string[] Libraries =
    [
        "ActorCluster.Abstractions", "ActorCluster.Aspire", "ActorCluster.AzureBlobs", "ActorCluster.Client", "ActorCluster.DynamoDb",
        "ActorCluster.RocksDb", "ActorCluster.S3", "ActorCluster.Server", "ActorCluster.SignalR", "ActorCluster.Simulation",
        "ActorCluster.Sql", "ActorCluster.Workflows",
    ];

    static readonly string[] Tools = ["actorctl", "actorcluster-node"];

    [Fact]
    public void There_are_as_few_packages_as_users_need() =>
        Assert.Equal(
            Libraries.Concat(Tools).Append(Everything).Append("ActorCluster.Templates").Order(StringComparer.Ordinal),
            Directory.GetFiles(installed.Feed, "*.nupkg")
                .Select(f => Path.GetFileName(f).Replace($".{Build.Version}.nupkg", "", StringComparison.Ordinal)).Order(StringComparer.Ordinal));

    [Fact]
    public void Packing_prints_no_warning() => Assert.DoesNotContain("warn", installed.PackOutput, StringComparison.OrdinalIgnoreCase);

    [Fact]
    public void The_package_ActorCluster_has_no_code_and_references_all_server_packages()
    {
        using var package = Open(Everything, "nupkg");
        Assert.DoesNotContain(package.Entries, entry => entry.Name.EndsWith(".dll", StringComparison.Ordinal));
        Assert.Equal(
            ["ActorCluster.DynamoDb", "ActorCluster.RocksDb", "ActorCluster.Server"],
            Dependencies(package, Everything).Where(IsOurs).Order(StringComparer.Ordinal));
    }

    /// <summary>An application that references a lower version of one of these fails to restore.</summary>
    [Fact]
    public void The_server_package_requires_few_packages_at_low_versions()
    {
        using var package = Open("ActorCluster.Server", "nupkg");
        var required = Nuspec(package, "ActorCluster.Server").Descendants().Where(e => e.Name.LocalName == "dependency")
            .Select(e => $"{e.Attribute("id")!.Value} {e.Attribute("version")!.Value}")
            .Where(dependency => !IsOurs(dependency));
        Assert.Equal(
            [
                "Cronos 0.13.0", "Google.Protobuf 3.36.2", "Grpc.AspNetCore 2.70.0", "Grpc.Core.Api 2.80.0", "Grpc.HealthCheck 2.70.0",
                "Grpc.Net.Client 2.70.0", "Grpc.Reflection 2.80.0", "Grpc.Tools 2.70.0", "Microsoft.IdentityModel.JsonWebTokens 8.0.1",
                "Microsoft.IdentityModel.Protocols.OpenIdConnect 8.0.1",
                "Proto.Actor [1.8.0]", "Proto.Cluster [1.8.0]", "Proto.Remote [1.8.0]", "TimeZoneConverter 7.0.0",
            ],
            required.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_tool_has_a_license_notice_for_every_package_that_it_contains()
    {
        foreach (var id in Tools)
        {
            using var package = Open(id, "nupkg");
            using var notices = new StreamReader(Assert.Single(package.Entries, e => e.FullName == "THIRD-PARTY-NOTICES.txt").Open());
            var words = notices.ReadToEnd().Split(' ', ',', '\r', '\n');
            using var manifest = package.Entries.Single(e => e.Name.EndsWith(".deps.json", StringComparison.Ordinal)).Open();
            var contained = JsonSerializer.Deserialize<JsonElement>(manifest).GetProperty("libraries").EnumerateObject()
                .Select(library => library.Name.Split('/')[0]);
            Assert.Empty(contained.Where(name => !IsOurs(name) && name != id).Except(words, StringComparer.Ordinal));
        }
    }

    [Fact]
    public void Every_package_has_a_description_and_symbols()
    {
        foreach (var id in Libraries.Concat(Tools))
        {
            using var package = Open(id, "nupkg");
            var metadata = Nuspec(package, id);
            foreach (var field in new[] { "readme", "license", "description", "tags", "authors", "repository" })
                Assert.True(metadata.Elements().Any(e => e.Name.LocalName == field), $"{id} has no {field}");
            Assert.NotNull(package.GetEntry("README.md"));

            using var symbols = Open(id, "snupkg");
            // Assemblies that only the compiler loads have embedded symbols.
            var own = package.Entries.Where(e =>
                !e.FullName.StartsWith("buildTransitive/", StringComparison.Ordinal) && IsOurs(Path.GetFileNameWithoutExtension(e.Name))
                    && e.Name.EndsWith(".dll", StringComparison.Ordinal))
                .ToList();
            Assert.NotEmpty(own);
            foreach (var assembly in own) Assert.NotNull(symbols.GetEntry(Path.ChangeExtension(assembly.FullName, ".pdb")));
        }
    }

    /// <summary>A project without its own package could otherwise end up in two packages, or in none.</summary>
    [Fact]
    public void Every_assembly_is_in_one_package_that_contains_or_references_its_dependencies()
    {
        var homes = new Dictionary<string, string>(StringComparer.Ordinal);
        var needs = new List<(string Package, string Assembly)>();
        var below = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var id in Libraries.Append(Everything))
        {
            using var package = Open(id, "nupkg");
            below[id] = Dependencies(package, id);
            foreach (var entry in package.Entries.Where(e => e.Name.EndsWith(".dll", StringComparison.Ordinal)))
            {
                Assert.True(homes.TryAdd(Path.GetFileNameWithoutExtension(entry.Name), id), $"{entry.Name} is in {id} and in another package");
                needs.AddRange(References(entry).Where(IsOurs).Select(r => (id, r)));
            }
        }

        Assert.All(needs, need => Assert.True(
            homes.TryGetValue(need.Assembly, out var home) && Reaches(need.Package, home),
            $"{need.Package} needs {need.Assembly}, which is in {home ?? "no package"}"));

        bool Reaches(string from, string to) => from == to || below[from].Where(below.ContainsKey).Any(next => Reaches(next, to));
    }

    [Fact]
    public void Every_library_in_a_package_has_a_public_API_baseline_that_its_build_checks()
    {
        foreach (var id in Libraries)
        {
            using var package = Open(id, "nupkg");
            var assemblies = package.Entries.Where(e => e.FullName.StartsWith("lib/", StringComparison.Ordinal))
                .Where(e => e.Name.EndsWith(".dll", StringComparison.Ordinal)).Select(e => Path.GetFileNameWithoutExtension(e.Name)).ToList();
            Assert.NotEmpty(assemblies);
            // The .proto files are the baseline of Protocol.
            foreach (var assembly in assemblies.Where(name => name != "ActorCluster.Protocol"))
            {
                var project = Path.Combine(Build.RepositoryRoot, "src", assembly);
                Assert.NotEmpty(Lines("PublicAPI.Shipped.txt"));
                Assert.Contains(Lines("obj/project.assets.json"), line => line.Contains("PublicApiAnalyzers/", StringComparison.Ordinal));

                string[] Lines(string file) => File.ReadAllLines(Path.Combine(project, file));
            }
        }
    }

    static List<string> Dependencies(ZipArchive package, string id) =>
        [.. Nuspec(package, id).Descendants().Where(e => e.Name.LocalName == "dependency").Select(e => e.Attribute("id")!.Value)];

    static bool IsOurs(string assembly) => assembly.StartsWith("ActorCluster", StringComparison.Ordinal) || assembly == "actorctl";

    static IEnumerable<string> References(ZipArchiveEntry assembly)
    {
        using var content = new MemoryStream();
        using (var stream = assembly.Open()) stream.CopyTo(content);
        content.Position = 0;
        using var file = new PEReader(content);
        var metadata = file.GetMetadataReader();
        return [.. metadata.AssemblyReferences.Select(r => metadata.GetString(metadata.GetAssemblyReference(r).Name))];
    }

    static XElement Nuspec(ZipArchive package, string id)
    {
        using var stream = package.GetEntry(id + ".nuspec")!.Open();
        return XDocument.Load(stream).Root!.Elements().Single();
    }

    ZipArchive Open(string id, string kind) => ZipFile.OpenRead(Path.Combine(installed.Feed, $"{id}.{Build.Version}.{kind}"));
}
