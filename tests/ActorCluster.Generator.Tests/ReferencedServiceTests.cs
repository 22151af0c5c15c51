using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Generator.Tests;

/// <summary>Tests grains whose .proto service is in a contracts project. The application in ActorCluster.Packages.Tests runs one.</summary>
public class ReferencedServiceTests
{
    const string Usings = "using Google.Protobuf.WellKnownTypes; using Shop.V1;\n";

    [Theory]
    [InlineData("CartBase<Duration>")]
    [InlineData("global::Shop.V1.CartBase<Duration>")]
    public void A_grain_implements_the_service_of_a_referenced_project(string baseType) => Assert.Empty(Build("Add", $$"""
        public sealed class CartGrain : {{baseType}} { protected override void Add(Timestamp message) => State.Seconds = message.Seconds; }
        public sealed class OtherGrain : {{baseType}};
        """));

    [Fact]
    public void A_base_class_of_the_application_with_the_same_name_stays_unambiguous() => Assert.Empty(Build("Add", """
        using Own;
        public sealed class Cart : CartBase<int>;
        namespace Own { public class CartBase<T>; }
        """));

    [Fact]
    public void A_method_cannot_take_the_name_of_a_member_of_the_grain() =>
        Assert.Contains(Build("State", "public sealed class CartGrain : CartBase<Duration>;"), problem => problem.Id == "ACTOR003");

    static List<Diagnostic> Build(string method, string source)
    {
        // This is the part of the generated code that every release has put into a project without the server.
        var contracts = Compile("Contracts", $$"""
            namespace Shop.V1;
            public static class CartMethods { public static readonly ActorCluster.GrainMethod<Timestamp, Empty> {{method}} = null; }
            """);
        using var image = new MemoryStream();
        Assert.True(contracts.Emit(image).Success);

        var grains = Compile("Grains", source).AddReferences(MetadataReference.CreateFromImage(image.ToArray()));
        CSharpGeneratorDriver.Create(new TypedGrainGenerator()).RunGeneratorsAndUpdateCompilation(grains, out var result, out var problems);
        return [.. problems.Concat(result.GetDiagnostics()).Where(problem => problem.Severity >= DiagnosticSeverity.Warning)];
    }

    static CSharpCompilation Compile(string name, string source) => CSharpCompilation.Create(
        name, [CSharpSyntaxTree.ParseText(Usings + source)], PlatformAssemblies.References, new(OutputKind.DynamicallyLinkedLibrary));
}
