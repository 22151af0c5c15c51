using ActorCluster.Generator.Observers;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Generator.Tests.Contracts;

/// <summary>Tests the wire names of methods that a derived interface declares again with <c>new</c>.</summary>
public sealed class RedeclaredMethodTests
{
    const string Source = """
        public interface IBase<T> : IGrain { Task Pay(T amount); [WireName("Void")] Task Cancel(); Task Add(); Task Add(int count); }
        public interface IOrder : IBase<int> { /* members */ }
        """;

    [Theory]
    [InlineData("[Transaction] new Task Pay(int amount);")]
    [InlineData("[Transaction] new Task Cancel();")]
    [InlineData("[Transaction] new Task Add(int count);")]
    public void A_redeclaration_does_not_change_the_contract(string member)
    {
        var recorded = ContractBuild.Record(Source);
        Assert.Empty(ContractBuild.Run(Source.Replace("/* members */", member), recorded).Diagnostics);
        Assert.Equal(Lines(recorded), Lines(ContractBuild.Record(Source.Replace("/* members */", member))));

        static IEnumerable<string> Lines(string file) => file.Split('\n').Order(StringComparer.Ordinal);
    }

    [Fact]
    public void A_redeclaration_that_renames_a_parameter_is_an_incompatible_change()
    {
        const string Deployed = "public interface IBase : IGrain { Task Pay(int a, int b); } public interface IOrder : IBase { }";
        var changed = Deployed.Replace("{ }", "{ new Task Pay(int a, int c); }");
        Assert.Contains("parameter 'b' of IOrder.Pay was removed or renamed", ContractBuild.Error(changed, ContractBuild.Record(Deployed)));
    }

    [Fact]
    public void A_second_base_renames_an_inherited_method_unless_a_redeclaration_pins_it()
    {
        const string Deployed = "public interface IHandles<T> { Task Handle(T item); } public interface ITicket : IGrain, IHandles<int> { }";
        var (recorded, changed) = (ContractBuild.Record(Deployed), Deployed.Replace("IHandles<int>", "IHandles<int>, IHandles<string>"));
        Assert.Contains("[WireName(\"Handle\")]", ContractBuild.Error(changed, recorded));
        var pinned = changed.Replace("{ }", "{ [WireName(\"Handle\")] new Task Handle(int item); }");
        Assert.Contains("method Handle_String", ContractBuild.Record(pinned, recorded));
    }

    [Fact]
    public void The_redeclaration_of_an_observer_keeps_the_name_of_an_overload()
    {
        var source = "interface IScreen : IGrainObserver { void Show(int n); } interface IWide : IScreen { new void Show(int n); }";
        var result = CSharpGeneratorDriver.Create(new ObserverGenerator()).RunGenerators(ContractBuild.Compile(source)).GetRunResult();
        Assert.Empty(result.Diagnostics);
        Assert.Contains("\"Show_Int32\"", string.Concat(result.GeneratedTrees));
    }
}
