using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Repository.Tests.Guards;

/// <summary>Searches every project of src and examples for each <see cref="BannedUse"/>, without building the project.</summary>
public sealed class BannedUseTests
{
    const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Tasks;
        global using Microsoft.AspNetCore.Builder;
        global using Microsoft.AspNetCore.Routing;
        global using Microsoft.Extensions.Configuration;
        global using Microsoft.Extensions.DependencyInjection;
        """;

    static readonly MetadataReference[] References =
    [
        .. from path in ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
           where path != typeof(BannedUseTests).Assembly.Location
           select MetadataReference.CreateFromFile(path),
    ];

    static readonly Lazy<List<Finding>> InRepository = new(() => [.. Projects().SelectMany(project => Find(SourcesOf(project)))]);

    public static TheoryData<string> Rules => [.. BannedUse.All.Keys];

    [Theory]
    [MemberData(nameof(Rules))]
    public void Only_exempt_files_have_the_use(string rule)
    {
        var (remedy, _, exempt) = BannedUse.All[rule];
        var found = InRepository.Value.FindAll(finding => finding.Rule == rule);

        var wrong = found.FindAll(finding => !exempt.Keys.Any(finding.IsIn));
        Assert.True(wrong.Count == 0, $"{remedy}\n{string.Join('\n', wrong)}");
        var obsolete = exempt.Keys.Where(path => !found.Exists(finding => finding.IsIn(path))).ToList();
        Assert.True(obsolete.Count == 0, $"Remove the exemptions of {string.Join(", ", obsolete)}.");
    }

    [Theory]
    [InlineData("sync", "new FileStream(text, FileMode.Open).Flush(true);")]
    [InlineData("sync", "RandomAccess.FlushToDisk(File.OpenHandle(text));")]
    [InlineData(null, "new FileStream(text, FileMode.Open).Flush();")]
    [InlineData("histogram", "meter.CreateHistogram<long>(text);")]
    [InlineData("histogram", """meter.CreateHistogram<double>(text, "s", advice: new());""")]
    [InlineData(null, """meter.CreateHistogram<long>(text, "By", advice: new() { HistogramBucketBoundaries = [1] });""")]
    [InlineData("date", "DateTimeOffset.TryParse(text, out _);")]
    [InlineData("date", "Func<string, DateOnly> parse = DateOnly.Parse;")]
    [InlineData("date", "TimeSpan.Parse(text);")]
    [InlineData("date", "Convert.ToDateTime(text);")]
    [InlineData("date", "app.Configuration.GetValue<DateTime>(text);")]
    [InlineData("date", "Option<DateTimeOffset?> option = new(text);")]
    [InlineData("date", "app.MapGet(text, (DateTime? since) => 1);")]
    [InlineData("date", "app.MapGet(text, Show); int Show(DateOnly day) => 1;")]
    [InlineData(null, """DateOnly.ParseExact(text, "O");""")]
    [InlineData("clock", "app.Services.GetService<TimeProvider>();")]
    [InlineData("clock", "app.Services.GetService(typeof(TimeProvider));")]
    [InlineData("clock", "new ServiceCollection().AddSingleton<Timed>();")]
    [InlineData(null, "new ServiceCollection().AddSingleton<Timed>(_ => new(TimeProvider.System));")]
    [InlineData("logger", """} static object Kept = Proto.Log.CreateLogger("a"); void More() {""")]
    [InlineData(null, "Proto.Log.CreateLogger(text);")]
    [InlineData("type name", "text = app.GetType().Name;")]
    [InlineData("type name", """text = $"event:{typeof(Timed).BaseType?.Name}";""")]
    [InlineData("type name", """_ = app.GetType() is { Name: "Timed" };""")]
    [InlineData(null, """text = $"{app.GetType().Name} has failed" + meter.Name;""")]
    [InlineData(null, "throw new MissingFieldException(app.GetType().Name, text);")]
    [InlineData("inspection", "typeof(Timed).GetMethod(text).GetMethodBody();")]
    [InlineData("inspection", "new System.Diagnostics.StackTrace();")]
    [InlineData("inspection", "System.Diagnostics.StackFrame frame = new(1);")]
    [InlineData("inspection", "text = Environment.StackTrace;")]
    [InlineData("inspection", """typeof(Timed).GetField("<>4__this");""")]
    [InlineData("inspection", """typeof(Timed).GetField($"<{text}>k__BackingField");""")]
    [InlineData("inspection", """typeof(Task).GetField("m_continuationObject");""")]
    [InlineData("inspection", "_ = typeof(Timed).GetField(text).Name[0] == '<';")]
    [InlineData("inspection", "_ = typeof(Timed).GetField(text) is { Name: ['<', ..] };")]
    [InlineData("inspection", """typeof(Timed).GetField(text).Name.StartsWith("<>");""")]
    [InlineData(null, """_ = new Exception().StackTrace == text || text == "<>" || text[0] == '<';""")]
    public void A_planted_use_is_found(string? rule, string statement)
    {
        var tree = CSharpSyntaxTree.ParseText($$"""
            using System.CommandLine;
            class Timed(TimeProvider time)
            {
                void Run(string text, WebApplication app, System.Diagnostics.Metrics.Meter meter) { {{statement}} }
            }
            """);

        Assert.DoesNotContain(Compile([tree]).GetDiagnostics(), diagnostic => diagnostic.Severity == DiagnosticSeverity.Error);
        Assert.Equal(rule is null ? [] : [rule], Find([tree]).Select(finding => finding.Rule));
    }

    static IEnumerable<string> Projects() =>
        from folder in (string[])["src", "examples", "examples/Edge"]
        from project in Directory.GetDirectories(Path.Combine(SourceTree.Root, folder))
        where Path.GetFileName(project) is not ("Edge" or "Tests")
        select project;

    static SyntaxTree[] SourcesOf(string project) =>
    [
        .. from path in Directory.EnumerateFiles(project, "*.cs", SearchOption.AllDirectories)
           let file = Path.GetRelativePath(SourceTree.Root, path).Replace('\\', '/')
           where !file.Contains("/obj/", StringComparison.Ordinal) && !file.Contains("/bin/", StringComparison.Ordinal)
           select CSharpSyntaxTree.ParseText(File.ReadAllText(path), path: file),
    ];

    static CSharpCompilation Compile(SyntaxTree[] sources) => CSharpCompilation.Create(
        "Searched", [CSharpSyntaxTree.ParseText(ImplicitUsings), .. sources], References, new(OutputKind.DynamicallyLinkedLibrary));

    static IEnumerable<Finding> Find(SyntaxTree[] sources)
    {
        var compilation = Compile(sources);
        return from tree in sources
               let model = compilation.GetSemanticModel(tree, ignoreAccessibility: true)
               from node in tree.GetRoot().DescendantNodes()
               from rule in BannedUse.All
               where rule.Value.Matches(node, model)
               let line = tree.GetText().Lines.GetLineFromPosition(node.SpanStart)
               select new Finding(rule.Key, tree.FilePath, line.LineNumber + 1, line.ToString());
    }

    sealed record Finding(string Rule, string File, int Line, string Text)
    {
        public bool IsIn(string path) => File.StartsWith(path, StringComparison.Ordinal);

        public override string ToString() => $"{File}:{Line}: {Text.Trim()}";
    }
}
