using System.Runtime.Loader;
using ActorCluster.Generator.Observers;
using ActorCluster.Generator.Tests.Contracts;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Generator.Tests;

/// <summary>An attribute that restricts the use of a symbol applies to the application's code, and never to the generated code.</summary>
public sealed class RestrictedSymbolTests
{
    const string Experimental = """[System.Diagnostics.CodeAnalysis.Experimental("SHOP001")]""";
    const string ObsoleteError = """[Obsolete("Do not use.", error: true)]""";

    static readonly string[] Attributes = [Experimental, ObsoleteError, """[Obsolete("Do not use.", DiagnosticId = "SHOP002")]""", "[Obsolete]"];

    /// <summary>Each @ stands for the attribute.</summary>
    static readonly string[] Declarations =
    [
        "public interface ICart : IGrain { @ Task Add(int count, string name); Task Clear(); }",
        "public interface ICart : IGrain { @ IAsyncEnumerable<int> All(); }",
        "public interface IBase : IGrain { @ Task Add(); } public interface ICart : IBase;",
        "@ public record Item(int Id); public interface ICart : IGrain { @ Task<List<Item>> Add(Item[] items, int count); }",
        "@ public class Outer { public record Item(int Id); } public interface ICart : IGrain { @ Task Add(Outer.Item item); }",
        "@ public interface ICart : IGrain { Task Add(); }",
        "@ public record Item(int Id); @ public interface ICart<T> : IGrain where T : Item { Task Add(T item); }",
        "public interface IScreen : IGrainObserver { @ void Show(int count, string name); }",
        "@ public record Item(int Id); public interface IScreen : IGrainObserver { @ Task Show(Item item); }",
        "@ public interface IScreen<T> : IGrainObserver { void Show(T item); }",
    ];

    public static IEnumerable<object[]> AttributesAndDeclarations() =>
        Attributes.SelectMany(_ => Declarations, (attribute, declaration) => new object[] { attribute, declaration });

    [Theory]
    [MemberData(nameof(AttributesAndDeclarations))]
    public void The_generated_code_compiles_without_warnings(string attribute, string declaration) =>
        Assert.Empty(ProblemsOf(Generate(declaration.Replace("@", attribute, StringComparison.Ordinal))));

    [Theory]
    [InlineData(Experimental, "SHOP001")]
    [InlineData(ObsoleteError, "CS0619")]
    public void A_caller_of_the_method_still_gets_the_diagnostic(string attribute, string id)
    {
        var problem = Assert.Single(ProblemsOf(Generate($$"""
            public interface ICart : IGrain { {{attribute}} Task Add(); Task Clear(); }
            class Caller { Task Run(IGrainCaller grains) => Task.WhenAll(grains.Cart("a").Clear(), grains.Cart("a").Add()); }
            """)));
        Assert.Equal((id, "Shop.cs"), (problem.Id, problem.Location.SourceTree?.FilePath));
    }

    [Fact]
    public void The_runtime_finds_the_references_of_interfaces_that_cannot_be_named()
    {
        using var image = new MemoryStream();
        var compiled = Generate($$"""
            public interface IBase : IGrainWithGuidKey;
            {{ObsoleteError}} public interface ICart<T> : IBase;
            {{ObsoleteError}} public interface IScreen : IGrainObserver;
            """);
        Assert.True(compiled.Emit(image).Success);
        image.Position = 0;
        var attributes = new AssemblyLoadContext(null).LoadFromStream(image).GetCustomAttributes(inherit: false);

        Assert.Equal(["IBase", "ICart`1"], attributes.OfType<GrainInterfaceAttribute>().Select(found => found.Contract.FullName).Order());
        Assert.Equal("IScreen", Assert.Single(attributes.OfType<ObserverInterfaceAttribute>()).Contract.FullName);
    }

    static Compilation Generate(string source)
    {
        CSharpGeneratorDriver.Create(new TypedGrainGenerator(), new ObserverGenerator())
            .RunGeneratorsAndUpdateCompilation(ContractBuild.Compile(source), out var compiled, out var reported);
        Assert.Empty(reported);
        return compiled;
    }

    /// <summary>CS1701 concerns the versions of this test's references.</summary>
    static List<Diagnostic> ProblemsOf(Compilation compiled) =>
        [.. compiled.GetDiagnostics().Where(found => found.Severity >= DiagnosticSeverity.Warning && found.Id != "CS1701")];
}
