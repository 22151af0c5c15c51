using System.Reflection;
using System.Text.Json;
using ActorCluster.Generator.Contracts;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Text;

namespace ActorCluster.Generator.Tests.Contracts;

public class ContractFileTests
{
    const string Grain = "[Grain(\"g\")] class G : Grain<S>; ";

    static readonly string Guide = File.ReadAllText(Path.Combine(SourceTree.Root, "docs", "guides", "versioning.md"));
    static readonly string Source = Block("csharp"), Recorded = Block("text");

    [Fact]
    public void The_guide_shows_the_file_and_the_error_of_its_code()
    {
        Assert.Equal(Recorded, ContractBuild.Record(Source));
        var error = Assert.Single(ContractBuild.Run(Source.Replace("Items", "Lines", StringComparison.Ordinal), Recorded).Diagnostics);
        Assert.Contains(error.GetMessage(), Guide.ReplaceLineEndings(" "), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_a_project_with_stored_types_needs_a_file()
    {
        Assert.Contains("has no GrainContracts.txt", Assert.Single(ContractBuild.Run(Source, file: null).Diagnostics).GetMessage());
        Assert.Empty(ContractBuild.Run("class Other;", file: null).Diagnostics);
        Assert.True(ContractBuild.Run("class Other;", Recorded, "off") is { Diagnostics: [], Written: "" });
        Assert.Empty(ContractBuild.Record("class Other;"));
        Assert.Equal("ACTOR016", Assert.Single(ContractBuild.Run(Source, file: "").Diagnostics).Id);
        Assert.Equal("ACTOR017", Assert.Single(ContractBuild.Run(Source, Recorded, "true").Diagnostics).Id);
    }

    [Fact]
    public void A_file_of_format_2_protects_its_types_and_needs_no_update()
    {
        var released = Recorded.Replace("format 3", "format 2", StringComparison.Ordinal);
        Assert.NotEqual(Recorded, released);
        Assert.True(ContractBuild.Run(Source, released, "update") is { Diagnostics: [], Written: "" });
        Assert.Contains("Items was removed", ContractBuild.Error(Source.Replace("Items", "Lines", StringComparison.Ordinal), released));
    }

    [Theory]
    [InlineData("\n", "\r\n")]
    [InlineData("\n", " \t\r\r")]
    [InlineData("\n", " # Reviewed: café\n")]
    [InlineData("  ", "")]
    [InlineData(" ", "\t\u00A0")]
    public void Formatting_order_and_duplicates_have_no_meaning(string from, string to)
    {
        var merged = Recorded + string.Join('\n', Enumerable.Reverse(Recorded.Split("\n\n")));
        var file = merged.Replace(from, to, StringComparison.Ordinal).TrimEnd();
        Assert.Empty(ContractBuild.Run(Source, file).Diagnostics);
        Assert.Empty(ContractBuild.Run(Source, file, "update").Written);
    }

    [Theory]
    [InlineData("<<<<<<< HEAD", "is a merge conflict marker")]
    [InlineData("format 4", "names the format 4")]
    [InlineData("membr Count: int", "is not an entry")]
    [InlineData("member Count", "is not an entry")]
    [InlineData("parameter count: int", "must follow a line that begins with 'method'")]
    public void An_invalid_line_is_named_and_the_file_is_not_replaced(string line, string reason)
    {
        var build = ContractBuild.Run(Source, $"type A\n{line}", "update");
        Assert.StartsWith($"Line 2 of GrainContracts.txt {reason}", Assert.Single(build.Diagnostics).GetMessage(), StringComparison.Ordinal);
        Assert.Empty(build.Written);
    }

    [Theory]
    [InlineData("class S { [JsonPropertyName(\"a b:#\\n%3B\")] public int A; [JsonPropertyName(\"\")] public int B; }")]
    [InlineData("class S { public Tree<(int A, int B)>? T; } class Tree<T> { public Tree<List<T>>? Left; public Tree<T[]>? Right; }")]
    [InlineData("class S { public Nest? N; public int[,]? Grid; public DayOfWeek Day; } class Nest : List<Nest>;")]
    public void Unusual_names_and_endless_types_are_read_back(string state) =>
        Assert.Empty(ContractBuild.Run(Grain + state, ContractBuild.Record(Grain + state)).Diagnostics);

    [Fact]
    public void A_type_of_another_project_is_checked_in_the_same_way_by_the_build_and_the_IDE()
    {
        const string Library = "public class S { int _hidden; public int Count { get; private set; } }";
        var file = ContractBuild.Run(Grain, null, "update", MetadataReference.CreateFromImage(Emit(Library))).Written;
        Assert.Empty(Check(Library));
        Assert.Equal("ACTOR015", Assert.Single(Check(Library.Replace("Count", "Total", StringComparison.Ordinal))).Id);

        IReadOnlyList<Diagnostic> Check(string library) =>
            ContractBuild.Run(Grain, file, "check", ContractBuild.Compile(library, "library").ToMetadataReference()).Diagnostics;
    }

    [Fact]
    public void The_serializer_writes_each_recorded_member_under_its_name_or_its_alias()
    {
        const string State = """
            public class Base { protected int Level { get; set; } }
            public class S(int seed, int shown) : Base
            {
                readonly List<int> _notes = [], _view = [];
                readonly object _gate = new();
                int m_old, plain, _wrapped;
                [JsonInclude] int included;
                [JsonPropertyName("pinned")] int _renamed;
                [JsonIgnore] int _scratch;
                public int Field;
                public S() : this(1, 2) { }
                public event Action? Changed;
                public IReadOnlyList<int> Notes => _notes;
                public IReadOnlyList<int> View => _view.AsReadOnly();
                public int Shown => shown;
                public int Edits { get; private set; }
                public int Wrapped { get { return _wrapped; } set { _wrapped = value; } }
                public int Next() => seed++;
                public static string Json() => GrainFormat.Json<S>().Write(new S()).ToStringUtf8();
            }
            """;
        var json = (string)Assembly.Load(Emit(State)).GetType("S")!.GetMethod("Json")!.Invoke(null, null)!;
        var written = JsonElement.Parse(json).EnumerateObject().Select(property => property.Name).ToList();
        var recorded = ContractFile.Parse("", SourceText.From(ContractBuild.Record(Grain + State)), _ => { })!.Find("type", "S")!.All("member");
        Assert.All(recorded, member => Assert.NotEmpty(member.Names.Intersect(written)));
        Assert.Empty(written.Except(recorded.SelectMany(member => member.Names)));
    }

    [Fact]
    public void The_template_has_the_file_of_its_code()
    {
        var source = string.Concat(Read("ICart.cs").Split("\n\n", 2)[1], Read("CartGrain.cs").Split("\n\n", 3)[2]);
        Assert.Equal(ContractBuild.Record(source), Read(ContractFile.Name));

        static string Read(string name) =>
            File.ReadAllText(Path.Combine(SourceTree.Root, "src", "ActorCluster.Templates", "content", "ClusterApp.1", name));
    }

    [Theory]
    [InlineData("CamelCase")]
    [InlineData("SnakeCaseLower")]
    [InlineData("SnakeCaseUpper")]
    [InlineData("KebabCaseLower")]
    [InlineData("KebabCaseUpper")]
    public void Names_follow_the_naming_policy(string name)
    {
        var policy = (JsonNamingPolicy)typeof(JsonNamingPolicy).GetProperty(name)!.GetValue(null)!;
        Assert.All(
            ["A", "ID", "URLValue", "Sha256Hash", "IO2", "Is_Set", "userID"],
            member => Assert.Equal(policy.ConvertName(member), new JsonStyle(name, false, []).Convert(member)));
        var file = ContractBuild.Record($"[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.{name})] class J; "
            + $"[GrainJson(typeof(J))] {Grain} class S {{ public int UnitPrice; }}");
        Assert.Contains($"member {policy.ConvertName("UnitPrice")}: int", file, StringComparison.Ordinal);
    }

    static string Block(string language) => Guide.Split($"```{language}\n")[1].Split("```")[0];

    static byte[] Emit(string source)
    {
        using var image = new MemoryStream();
        Assert.True(ContractBuild.Compile(source, "library").Emit(image).Success);
        return image.ToArray();
    }
}
