using System.Globalization;
using ActorCluster.Generator.Observers;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Generator.Tests;

public sealed class ObserverGeneratorTests
{
    [Theory]
    [InlineData("Task<int> Ask();", "must return void, Task or ValueTask")]
    [InlineData("int Count { get; }", "only methods")]
    [InlineData("void Take<T>(T value);", "make the interface generic")]
    [InlineData("void Take(ref int value);", "ref, in and out")]
    [InlineData("void Take(System.Action callback);", "not serializable")]
    [InlineData("void A(); [WireName(\"A\")] void B();", "both use the wire name")]
    public void An_unsupported_member_is_a_compiler_error(string member, string text) => Assert.Contains(
        text, Assert.Single(Compile($"interface IView : IGrainObserver {{ {member} }}")).GetMessage(CultureInfo.InvariantCulture));

    [Theory]
    [InlineData("class Outer { public interface IView : IGrainObserver { void Show((int A, string? B) pair, params int[] rest); } }")]
    [InlineData("partial interface IView { void A(); } partial interface IView : IGrainObserver { void B() { } }")]
    [InlineData("interface IView<K, V> : IGrainObserver where K : struct where V : notnull, new() { void Set(K? key, V? value); }")]
    [InlineData("interface IView : IGrainObserver; interface IView<T> : IView { void GetMethods(T value); }")]
    public void Other_interfaces_compile_without_warnings(string source) => Assert.Empty(Compile(source));

    static IEnumerable<Diagnostic> Compile(string source)
    {
        var compilation = CSharpCompilation.Create(
            "views", [CSharpSyntaxTree.ParseText($"using ActorCluster; using System.Threading.Tasks; {source}")], PlatformAssemblies.References,
            new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        CSharpGeneratorDriver.Create(new ObserverGenerator(), new RoundTripGenerator())
            .RunGeneratorsAndUpdateCompilation(compilation, out var result, out var reported);
        return reported.Concat(result.GetDiagnostics()).Where(found => found.Severity >= DiagnosticSeverity.Warning);
    }
}
