using System.Reflection;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Grains.Tests;

public class HandlersAtCompileTimeTests
{
    const string Head = """
        using System.Threading;
        using System.Threading.Tasks;
        using ActorCluster.Grains;
        using ActorCluster.Protocol.Grains;
        using Google.Protobuf;
        using Google.Protobuf.WellKnownTypes;

        """;

    /// <summary>Each form of a handler, and what the caller gets.</summary>
    [Theory]
    [InlineData("add => { State.Value += add.Amount; }", nameof(Empty))]
    [InlineData("add => new CounterValue { Value = State.Value += add.Amount }", nameof(CounterValue))]
    [InlineData("add => { return new CounterValue { Value = add.Amount }; }", nameof(CounterValue))]
    [InlineData("_ => throw new System.NotSupportedException()", nameof(NotSupportedException))]
    [InlineData("Now", nameof(CounterValue))]
    [InlineData("Silently", nameof(Empty))]
    [InlineData("async add => { await Task.Yield(); State.Value += add.Amount; }", nameof(Empty))]
    [InlineData("async add => { await Task.Yield(); return new CounterValue(); }", nameof(CounterValue))]
    [InlineData("async add => await LaterAsync(add)", nameof(CounterValue))]
    [InlineData("async add => await VoidAsync(add)", nameof(Empty))]
    [InlineData("async _ => throw new System.NotSupportedException()", nameof(NotSupportedException))]
    [InlineData("async _ => { await Task.Yield(); throw new System.NotSupportedException(); }", nameof(NotSupportedException))]
    [InlineData("add => LaterAsync(add)", nameof(CounterValue))]
    [InlineData("add => VoidAsync(add)", nameof(Empty))]
    [InlineData("LaterAsync", nameof(CounterValue))]
    [InlineData("VoidAsync", nameof(Empty))]
    [InlineData("async (add, ct) => { await Task.Delay(1, ct); }", nameof(Empty))]
    [InlineData("async (add, ct) => { await Task.Delay(1, ct); return new CounterValue(); }", nameof(CounterValue))]
    [InlineData("UntilAsync", nameof(CounterValue))]
    public async Task Every_handler_form_resolves_to_the_right_overload(string handler, string result)
    {
        var source = $$"""
            {{Head}}
            public sealed class Cart : ReplicatedGrain<CounterState>
            {
                public Cart() => On<CounterAdd>({{handler}});
                CounterValue Now(CounterAdd add) => new();
                void Silently(CounterAdd add) { }
                async Task<CounterValue> LaterAsync(CounterAdd add) { await Task.Yield(); return new CounterValue(); }
                async Task VoidAsync(CounterAdd add) { await Task.Yield(); }
                async Task<CounterValue> UntilAsync(CounterAdd add, CancellationToken ct) { await Task.Delay(1, ct); return new CounterValue(); }
            }
            """;
        using var assembly = new MemoryStream();
        var emitted = Compile(source).Emit(assembly);
        Assert.Empty(emitted.Diagnostics.Where(d => d.Severity == DiagnosticSeverity.Error));
        var grain = (ReplicatedGrain)Activator.CreateInstance(Assembly.Load(assembly.ToArray()).GetType("Cart")!)!;
        var run = grain.Find(CounterAdd.Descriptor.FullName)!;

        var waits = handler.Contains("async", StringComparison.OrdinalIgnoreCase);
        Assert.Equal(waits, run.Run is null);
        try
        {
            var reply = waits ? await run.RunAsync!(new CounterAdd(), CancellationToken.None) : run.Run!(new CounterAdd());
            Assert.Equal(result, reply!.GetType().Name);
        }
        catch (NotSupportedException e)
        {
            Assert.Equal(result, e.GetType().Name);
        }
    }

    static CSharpCompilation Compile(string source) => CSharpCompilation.Create(
        $"cart{Guid.NewGuid():N}",
        [CSharpSyntaxTree.ParseText(source)],
        PlatformAssemblies.References,
        new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));
}
