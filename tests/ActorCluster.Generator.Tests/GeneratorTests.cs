using System.Text;
using ActorCluster.Generator.Protos;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Text;

namespace ActorCluster.Generator.Tests;

/// <summary>Tests the generator's diagnostics and output. <c>TypedGrainTests</c> tests that the generated code works.</summary>
public class GeneratorTests
{
    const string Shop = """
        syntax = "proto3";
        package shop;
        // Things to buy.
        service Cart {
          rpc Add(AddItem) returns (AddItem);
          // Tells what happens.
          rpc Watch(AddItem) returns (stream AddItem);
        }
        """;

    [Fact]
    public void A_method_that_streams_is_an_error_at_its_line()
    {
        var problem = Assert.Single(Run(Descriptor(streams: true), Shop).Diagnostics);
        Assert.Equal("ACTOR001", problem.Id);
        Assert.Equal("/src/shop.proto: (6,6)-(6,11)", problem.Location.GetLineSpan().ToString());
        Assert.StartsWith("shop.Cart.Watch is a streaming method", problem.GetMessage(), StringComparison.Ordinal);
    }

    [Fact]
    public void Windows_line_ends_move_no_line()
    {
        var problem = Assert.Single(Run(Descriptor(streams: true), Shop.ReplaceLineEndings("\r\n")).Diagnostics);
        Assert.Equal(6, problem.Location.GetLineSpan().StartLinePosition.Line);
    }

    [Fact]
    public void Without_the_file_s_text_the_error_still_names_the_method()
    {
        var problem = Assert.Single(Run(Descriptor(streams: true), text: null).Diagnostics);
        Assert.Equal(Location.None, problem.Location);
        Assert.Contains("shop.Cart.Watch", problem.GetMessage(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_service_for_gRPC_may_stream()
    {
        var result = Run(Descriptor(streams: true), Shop, "namespace Shop { public static partial class Cart { } }");
        Assert.Empty(result.Diagnostics);
        Assert.Empty(result.GeneratedTrees);
    }

    [Fact]
    public void A_message_without_a_class_is_named()
    {
        var file = Descriptor(streams: false);
        file.Service[0].Method[0].InputType = ".warehouse.Shelf";
        var problem = Assert.Single(Run(file, Shop).Diagnostics);
        Assert.Equal(("ACTOR002", 4), (problem.Id, problem.Location.GetLineSpan().StartLinePosition.Line));
        Assert.Contains("warehouse.Shelf", problem.GetMessage(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("state", "State")]
    [InlineData("Identity", "Identity")]
    [InlineData("AddAsync", "AddAsync")]
    public void A_method_cannot_take_the_name_of_a_grain_s_member(string name, string member)
    {
        var file = Descriptor(streams: false);
        file.Service[0].Method[1].Name = name;
        var problem = Assert.Single(Run(file, Shop).Diagnostics);
        Assert.Equal("ACTOR003", problem.Id);
        Assert.Contains($"has a member {member}", problem.GetMessage(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("int Count();", "IShop.Count()", "must return Task")]
    [InlineData("Task Add<T>(T item);", "IShop.Add<T>(T)", "generic methods")]
    [InlineData("Task Add(ref int item);", "IShop.Add(ref int)", "ref, in and out")]
    [InlineData("int Count { get; }", "IShop.Count", "only methods")]
    [InlineData("Task Add(CancellationToken ct, int item);", "IShop.Add(CancellationToken, int)", "must be the last parameter")]
    public void A_member_that_cannot_be_called_from_elsewhere_is_an_error_at_its_place(string member, string named, string why)
    {
        var source = $"using System.Threading; using System.Threading.Tasks;\npublic interface IShop : ActorCluster.IGrain\n{{\n    {member}\n}}";
        var problem = Assert.Single(Run(Descriptor(streams: false), Shop, source).Diagnostics);
        Assert.Equal(("ACTOR004", 3), (problem.Id, problem.Location.GetLineSpan().StartLinePosition.Line));
        Assert.StartsWith(named + " cannot be called remotely", problem.GetMessage(), StringComparison.Ordinal);
        Assert.Contains(why, problem.GetMessage(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "[WireName(\"a/b\")] Task Add();", "ACTOR005", "'a/b' is not a valid wire name for Add")]
    [InlineData("", "Task Add([WireAlias(null)] int count);", "ACTOR005", "'' is not a valid wire name for count")]
    [InlineData("[WireName(\"Old..IShop\")]", "", "ACTOR005", "'Old..IShop'")]
    [InlineData("", "Task Add(); [WireName(\"Add\")] Task Put();", "ACTOR006", "IShop.Add() and IShop.Put() both use the wire name 'Add'")]
    [InlineData("", "[WireAlias(\"Old\")] Task Add(); [WireAlias(\"Old\")] Task Put();", "ACTOR006", "'Old'")]
    [InlineData("", "Task Add(int count, [WireAlias(\"count\")] int quantity);", "ACTOR007", "'count'")]
    [InlineData("", "[WireRemoved(\"count\")] Task Add(int count);", "ACTOR007", "'count'")]
    [InlineData("", "Task Add([WireAdded] int count);", "ACTOR008", "must be optional or nullable")]
    [InlineData("", "Task Add([WireAdded] int bonus = 0, int count = 1);", "ACTOR008", "must come after 'count'")]
    [InlineData("[WireAlias(\"Old.IStore\")]", "", "ACTOR009", "add [Grain(\"store\")]")]
    public void A_conflicting_or_invalid_wire_name_is_an_error(string attribute, string members, string id, string text)
    {
        var source = $"using ActorCluster; using System.Threading.Tasks;\n{attribute} public interface IShop : IGrain {{ {members} }}";
        var problem = Assert.Single(Run(Descriptor(streams: false), Shop, source).Diagnostics);
        Assert.Equal((id, 1), (problem.Id, problem.Location.GetLineSpan().StartLinePosition.Line));
        Assert.Contains(text, problem.GetMessage(), StringComparison.Ordinal);
    }

    [Fact]
    public void Names_of_parameters_and_methods_do_not_get_in_each_other_s_way()
    {
        const string Source = """
            using System.Threading; using System.Threading.Tasks;
            namespace Shop {
              public interface IBase : ActorCluster.IGrain { Task<int?> Base(); }
              [ActorCluster.Grain("basket")]
              interface IShelf : IBase {
                ValueTask Add(string kind, int identity, string caller, CancellationToken message);
                ValueTask<string?> AddMessage(int @class);
                Task AddMethod(string? message = null, int methods = 0);
                Task Pinned([ActorCluster.WireName("class")] int a, [ActorCluster.WireName("a")] int b, CancellationToken ct = default);
                Task Defaults(double a = double.NaN, float b = float.NegativeInfinity, ulong c = ulong.MaxValue, char d = '\'', nint e = -1,
                    params int[] rest);
                Task Early([System.Runtime.InteropServices.Optional, System.Runtime.InteropServices.DefaultParameterValue(3)] int a, int b);
              }
            }
            """;
        var compilation = Compile(Descriptor(streams: false)).RemoveAllSyntaxTrees().AddSyntaxTrees(CSharpSyntaxTree.ParseText(Source));
        CSharpGeneratorDriver.Create(new TypedGrainGenerator()).RunGeneratorsAndUpdateCompilation(compilation, out var result, out var problems);
        Assert.Empty(problems);
        Assert.Empty(result.GetDiagnostics().Where(d => d.Severity >= DiagnosticSeverity.Warning && d.Id != "CS8632"));
    }

    [Fact]
    public void The_manual_s_application_compiles()
    {
        var manual = File.ReadAllText(Path.Combine(SourceTree.Root, "docs", "guides", "hosting.md"));
        var snippets = manual.Split("```csharp\n").Skip(1).Select(s => s[..s.IndexOf("```", StringComparison.Ordinal)]).ToList();
        string[] implicitUsings = ["System", "System.Collections.Generic", "System.Threading.Tasks",
            "Microsoft.AspNetCore.Builder", "Microsoft.Extensions.DependencyInjection"];
        // C# requires using directives first, then top-level statements, then types. The client's registration goes into the program.
        var program = snippets[1].Replace("var app", snippets[^1] + "var app", StringComparison.Ordinal) + snippets[0];
        var lines = program.Split('\n').ToLookup(line => line.StartsWith("using ", StringComparison.Ordinal));
        var usings = implicitUsings.Select(name => $"using {name};").Union(lines[true], StringComparer.Ordinal);
        var source = string.Join('\n', usings.Concat(lines[false]));
        var compilation = Compile(Descriptor(streams: false)).RemoveAllSyntaxTrees().AddSyntaxTrees(CSharpSyntaxTree.ParseText(source))
            .WithOptions(new(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable));
        CSharpGeneratorDriver.Create(new TypedGrainGenerator()).RunGeneratorsAndUpdateCompilation(compilation, out var result, out _);
        Assert.Empty(result.GetDiagnostics().Where(d => d.Severity >= DiagnosticSeverity.Warning));
    }

    [Fact]
    public void The_versioning_page_s_interface_compiles_and_keeps_the_old_names()
    {
        var snippet = File.ReadAllText(Path.Combine(SourceTree.Root, "docs", "guides", "versioning.md"))
            .Split("```csharp\n").Single(text => text.Contains("interface IBasket", StringComparison.Ordinal)).Split("```")[0];
        var compilation = Compile(Descriptor(streams: false)).RemoveAllSyntaxTrees()
            .AddSyntaxTrees(CSharpSyntaxTree.ParseText("using System.Threading.Tasks;\n" + snippet));
        CSharpGeneratorDriver.Create(new TypedGrainGenerator()).RunGeneratorsAndUpdateCompilation(compilation, out var result, out var problems);
        Assert.Empty(problems.Concat(result.GetDiagnostics()).Where(d => d.Severity >= DiagnosticSeverity.Warning));
        var generated = result.SyntaxTrees.Last().ToString();
        Assert.Contains("\"/Shop.ICart/Add\"", generated, StringComparison.Ordinal);
        Assert.Contains("kind = \"cart\"", generated, StringComparison.Ordinal);
    }

    [Fact]
    public void An_edit_elsewhere_writes_nothing_again()
    {
        var compilation = Compile(Descriptor(streams: false));
        var driver = CSharpGeneratorDriver.Create(
            [new TypedGrainGenerator().AsSourceGenerator()],
            driverOptions: new(IncrementalGeneratorOutputKind.None, trackIncrementalGeneratorSteps: true));
        var after = driver.RunGenerators(compilation).RunGenerators(compilation.AddSyntaxTrees(CSharpSyntaxTree.ParseText("class Other;")));
        var steps = after.GetRunResult().Results[0].TrackedOutputSteps.SelectMany(step => step.Value).SelectMany(step => step.Outputs);
        Assert.All(steps, output => Assert.Contains(output.Reason, new[] { IncrementalStepRunReason.Cached, IncrementalStepRunReason.Unchanged }));
    }

    [Fact]
    public void Comments_belong_to_what_stands_below_them()
    {
        var places = ProtoLocation.FindAll(SourceText.From("""
            // Not this one's.

            /* A cart.
             * Of a shop. */
            service Cart { // ignored
              rpc Add(A) returns (B); // of Add, so not of Take
              rpc Take(A) returns (B) { option (x) = "rpc No(A) // \" }"; }
              // Two
              // lines.
              rpc Clear(A) returns (B);
            }
            message rpc { string service = 1; }
            """));
        Assert.Equal(
            ["Cart: A cart.|Of a shop.", "Cart.Add: ", "Cart.Take: ", "Cart.Clear: Two|lines."],
            places.Select(p => $"{p.Name}: {p.Comment.ReplaceLineEndings("|")}"));
    }

    static GeneratorDriverRunResult Run(FileDescriptorProto file, string? text, string more = "") =>
        CSharpGeneratorDriver.Create([new TypedGrainGenerator().AsSourceGenerator()], text is null ? [] : [new Text(text)])
            .RunGenerators(Compile(file).AddSyntaxTrees(CSharpSyntaxTree.ParseText(more))).GetRunResult();

    static FileDescriptorProto Descriptor(bool streams) => new()
    {
        Name = "shop.proto",
        Package = "shop",
        MessageType = { new DescriptorProto { Name = "AddItem" } },
        Service =
        {
            new ServiceDescriptorProto
            {
                Name = "Cart",
                Method =
                {
                    new MethodDescriptorProto { Name = "Add", InputType = ".shop.AddItem", OutputType = ".shop.AddItem" },
                    new MethodDescriptorProto
                    {
                        Name = "Watch",
                        InputType = ".shop.AddItem",
                        OutputType = ".shop.AddItem",
                        ServerStreaming = streams,
                    },
                },
            },
        },
    };

    /// <summary>Creates a compilation with the class that protoc generates for a file.</summary>
    static CSharpCompilation Compile(FileDescriptorProto file)
    {
        var source = $$"""
            namespace Shop {
              public static partial class ShopReflection {
                static ShopReflection() {
                  byte[] descriptorData = global::System.Convert.FromBase64String(string.Concat("{{file.ToByteString().ToBase64()}}"));
                  descriptor = pbr::FileDescriptor.FromGeneratedCode(descriptorData, new pbr::FileDescriptor[] { }, null);
                }
              }
            }
            """;
        return CSharpCompilation.Create(
            "shop", [CSharpSyntaxTree.ParseText(source)], PlatformAssemblies.References, new(OutputKind.DynamicallyLinkedLibrary));
    }

    sealed class Text(string text) : AdditionalText
    {
        public override string Path => "/src/shop.proto";

        public override SourceText GetText(CancellationToken cancellationToken = default) => SourceText.From(text, Encoding.UTF8);
    }
}
