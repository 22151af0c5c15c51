using ActorCluster.Generator.RoundTrip;
using ActorCluster.Generator.Tests.Contracts;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActorCluster.Generator.Tests;

/// <summary>Code that would lose or falsify data does not compile with default settings, unless a pragma accepts it.</summary>
public sealed class LostDataTests
{
    const string Invoices = "class InvoiceGrain : Grain<Invoice>;";

    [Theory]
    [InlineData("ACTOR056", """
        interface ICards { Task Charge(Guid id); Task Refund(Guid id); }
        [Workflow("purchase")]
        class Purchase(ICards cards) : Workflow<int, int>
        {
            public override async Task<int> RunAsync(WorkflowContext flow, int cents)
            {
                var id = Guid.NewGuid();
                await flow.Step("charge", _ => cards.Charge(id));
                await flow.Step("refund", _ => cards.Refund(id));
                return cents;
            }
        }
        """)]
    [InlineData("ACTOR070", "class G : Grain<List<int>> { void Add(List<int> all) => all.ForEach(async n => State.Add(await Task.FromResult(n))); }")]
    [InlineData("ACTOR054", """
        class G : Grain<List<int>> { protected override async Task OnDeactivateAsync(DeactivationReason why, CancellationToken ct) => State.Add(1); }
        """)]
    [InlineData("ACTOR012", Invoices + """class Invoice { string? _number; internal string Number => _number ??= $"{Guid.NewGuid()}"; }""")]
    [InlineData("ACTOR012", Invoices + """class Invoice { public int Id; string? _n; public string Number => _n ??= $"{Id}{Guid.NewGuid()}"; }""")]
    [InlineData("ACTOR012", Invoices + "class Invoice { DateTime? _at; DateTime At => _at ??= DateTime.Now; }")]
    [InlineData("ACTOR012", Invoices + "class Invoice { public int Price; int? _first; public int First => _first ??= Price; }")]
    [InlineData("ACTOR014", Invoices + "class Invoice : List<int> { public int Total { get; set; } }")]
    [InlineData("ACTOR051", "class Bill { [Indexed] public bool IsLate => DateTime.UtcNow.Year > 2030; }")]
    public async Task It_is_an_error_that_a_pragma_suppresses(string id, string source)
    {
        Assert.Equal([(id, DiagnosticSeverity.Error)], (await DiagnoseAsync(source)).Select(found => (found.Id, found.Severity)));
        Assert.Empty(await DiagnoseAsync($"#pragma warning disable {id}\n{source}"));
    }

    [Theory]
    [InlineData("""public string Number { get; init; } = $"{Guid.NewGuid()}";""")]
    [InlineData("""string? _number; public string Number { get => _number ??= $"{Guid.NewGuid()}"; set => _number = value; }""")]
    [InlineData("""string? _number; public string Number => _number ??= $"{Guid.NewGuid()}";""")]
    [InlineData("""[JsonIgnore] string? _trace; internal string Trace => _trace ??= $"{Guid.NewGuid()}";""")]
    [InlineData("""[JsonInclude] string? _number; internal string Number => _number ??= $"{Guid.NewGuid()}";""")]
    [InlineData("List<int>? _lines; public List<int> Lines => _lines ??= [];")]
    public async Task A_generated_value_that_is_stored_or_marked_compiles(string members) =>
        Assert.Empty(await DiagnoseAsync($"{Invoices} class Invoice {{ {members} }}"));

    [Fact]
    public void A_public_getter_that_uses_no_other_member_compiles_because_its_value_is_stored()
    {
        var (format, invoice) = (GrainFormat.Json<NumberedInvoice>(), new NumberedInvoice());
        var stored = format.Write(invoice);
        Assert.Equal(invoice.Number, format.Read(stored).Number);
    }

    /// <summary>Runs all generators and analyzers of the package, as a build does.</summary>
    static async Task<List<Diagnostic>> DiagnoseAsync(string source)
    {
        var compilation = ContractBuild.Compile($"using System.Threading; using ActorCluster.Workflows;\n{source}");
        CSharpGeneratorDriver.Create([.. All<IIncrementalGenerator>()])
            .RunGeneratorsAndUpdateCompilation(compilation, out var built, out var generated);
        var analyzed = await built.WithAnalyzers([.. All<DiagnosticAnalyzer>()]).GetAllDiagnosticsAsync();
        var all = generated.Concat(analyzed).Where(found => !found.IsSuppressed);
        return [.. all.Where(found => found.Severity == DiagnosticSeverity.Error || found.Id.StartsWith("ACTOR", StringComparison.Ordinal))];

        static IEnumerable<T> All<T>() =>
            typeof(RoundTripGenerator).Assembly.GetExportedTypes().Where(typeof(T).IsAssignableFrom).Select(Activator.CreateInstance).Cast<T>();
    }

    public sealed class NumberedInvoice
    {
        string? _number;

        public string Number => _number ??= $"{Guid.NewGuid()}";
    }
}
