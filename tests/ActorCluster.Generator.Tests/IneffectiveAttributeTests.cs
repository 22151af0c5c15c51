using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Tests;

/// <summary>Tests the diagnostic for a grain attribute that the runtime never reads.</summary>
public sealed class IneffectiveAttributeTests
{
    const string Declarations = """
        using System.Threading;
        using ActorCluster.Cluster.Tests.Typed;
        public interface ITill : IGrain { Task Pay(); }
        public class Cash;
        public class Base : Grain<Cash>;

        """;

    [Theory]
    [InlineData("class Till : Base, ITill { public Task Pay() => Move(); [Transaction] async Task Move() { } }", "Transaction", "Till.Move")]
    [InlineData("class Till : Base, ITill { public async Task Pay() { } [ReadOnly] public async Task Pay(int n) { } }", "ReadOnly", "Till.Pay")]
    [InlineData("class Till : Base { Till() => OnEvent<Cash>(c => Move(c)); [Reentrant] async Task Move(Cash c) { } }", "Reentrant", "Till.Move")]
    [InlineData("class Till : Base { object All(int[] n) => n.Select(Move); [Transaction] async Task Move(int n) { } }", "Transaction", "Till.Move")]
    [InlineData("class Till : Base { void Run() { Move(); [Transaction] void Move() { } } }", "Transaction", "Till.Move")]
    [InlineData("class Till : Base { Task Run() => Grains.RunTransactionAsync([ReadOnly] async () => 1); }", "ReadOnly", "this lambda")]
    [InlineData("class Till : Base { [Reentrant] protected override async Task OnActivateAsync(CancellationToken ct) { } }", "Reentrant", "Till.On")]
    [InlineData("class Till : Base, IDisposable { [ReadOnly] public void Dispose() { } }", "ReadOnly", "Till.Dispose")]
    [InlineData("public class Controller { [Transaction] public async Task Post() { } }", "Transaction", "Controller.Post")]
    [InlineData("interface IScreen : IGrainObserver { [Transaction] void Show(); }", "Transaction", "IScreen.Show")]
    [InlineData("interface IShop : IGrain { [OneWay] static void Ping() { } }", "OneWay", "IShop.Ping")]
    [InlineData("class Till : Base { [Repeatable] void Ping() { } }", "Repeatable", "Till.Ping")]
    [InlineData("class Till : Base { [AtMostOnce] async Task Charge() { } }", "AtMostOnce", "Till.Charge")]
    [InlineData("[Reentrant] class Service;", "Reentrant", "Service")]
    [InlineData("[SkipQuorumCheck] class Till : Base;", "SkipQuorumCheck", "Till")]
    public Task An_attribute_that_cannot_take_effect_is_reported(string source, string attribute, string target) => MisuseBuild.AssertAsync(
        Declarations + source,
        "ACTOR052",
        attribute is "Transaction" or "AtMostOnce" ? DiagnosticSeverity.Error : DiagnosticSeverity.Warning,
        $"[{attribute}] has no effect on {target}");

    [Theory]
    [InlineData("[Reentrant] interface IShop : IGrain { [Transaction] Task Buy(); [OneWay] Task Ping(); }")]
    [InlineData("interface IShop : IGrain { [Repeatable] Task Ping(); }")]
    [InlineData("interface IShop : IGrain { [AtMostOnce] Task Charge(); }")]
    [InlineData("interface ICountable { [ReadOnly] Task<int> Count(); }")]
    [InlineData("class Till : Base, ITill { [Transaction] public async Task Pay() { } }")]
    [InlineData("class Till<T> : Base, ITill { [Transaction] async Task ITill.Pay() { } }")]
    [InlineData("class Payer<T> : Base { [Transaction] public async Task Pay() { } } class Till : Payer<int>, ITill;")]
    [InlineData("abstract class A : Base, ITill { public abstract Task Pay(); } class B : A { [ReadOnly] public override async Task Pay() { } }")]
    [InlineData("partial class Till : Base, ITill { public partial Task Pay(); [ReadOnly] public async partial Task Pay() { } }")]
    [InlineData("public abstract class LibraryBase : Base { [Transaction] public async Task Pay() { } }")]
    [InlineData("class Till : Base { Till() => OnEvent<Cash>(Move); [Transaction] async Task Move(Cash c) { } }")]
    [InlineData("class Till : Base { Till() => OnEvent<Cash>([Transaction] async (c) => { }); }")]
    [InlineData("class Till : Base { Till() { OnEvent<Cash>(Move); [Transaction] async Task Move(Cash c) { } } }")]
    [InlineData("class Till : AccountBase<Owner> { [Transaction] protected override void Disown() { } }")]
    [InlineData("[Reentrant, SkipQuorumCheck] class Cache : InMemoryGrain;")]
    [InlineData("class Form { [System.ComponentModel.ReadOnly(true)] void Show() { } }")]
    [InlineData("#pragma warning disable ACTOR052\n[Reentrant] class Service;")]
    public async Task Other_attributes_are_not_reported(string source) => Assert.Empty(await MisuseBuild.RunAsync(Declarations + source));

    [Fact]
    public async Task One_way_on_a_method_of_a_class_is_reported_once()
    {
        var reported = await MisuseBuild.RunAsync(Declarations + "class Till : Base { [OneWay] void Ping() { } }");
        Assert.Equal("ACTOR030", Assert.Single(reported).Id);
    }
}
