using ActorCluster.Generator.Misuse.OldCopies;
using ActorCluster.Generator.Misuse.Tracing;
using ActorCluster.Generator.Tests.Contracts;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActorCluster.Generator.Tests;

public sealed class OldCopyScalingTests
{
    [Fact]
    public async Task Grains_share_the_search_for_a_service_and_its_code()
    {
        const int Implementations = 20;
        var (few, many) = (await WorkAsync(grains: 3, Implementations), await WorkAsync(grains: 30, Implementations));

        // A further grain costs its own functions and the search for its own interface, but nothing for each implementation.
        Assert.InRange(few, 2 * Implementations, int.MaxValue);
        Assert.InRange((many - few) / 27, 1, Implementations / 2);
    }

    static async Task<int> WorkAsync(int grains, int implementations)
    {
        var rules = Enumerable.Range(0, implementations).Select(i => $"class Rule{i} : IRule {{ public void Apply(Bill b) => b.Cents += {i}; }}");
        var classes = Enumerable.Range(0, grains).Select(i => $$"""
            interface IShop{{i}} : IGrain { Task Buy(IShop{{i}} next); }
            class Shop{{i}}(IRule rule) : Grain<Bill>, IShop{{i}} { public Task Buy(IShop{{i}} next) { rule.Apply(State); return next.Buy(next); } }
            """);
        var source = "class Bill { public int Cents; } interface IRule { void Apply(Bill bill); }" + string.Concat(rules.Concat(classes));
        ProjectCode? project = null;
        var analyzer = new OldCopyAnalyzer(compilation => project = new ProjectCode(compilation));

        Assert.Empty(await ContractBuild.Compile(source).WithAnalyzers([analyzer]).GetAnalyzerDiagnosticsAsync());
        return project!.Work;
    }
}
