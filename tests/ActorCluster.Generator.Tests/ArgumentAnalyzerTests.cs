using ActorCluster.Generator.Arguments;
using ActorCluster.Generator.Tests.Contracts;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActorCluster.Generator.Tests;

/// <summary>The diagnostics for delegates and keys that are passed to the runtime.</summary>
public sealed class ArgumentAnalyzerTests
{
    [Theory]
    [InlineData("OnEvent<Sold>(e => CountAsync());", "async lambda")]
    [InlineData("OnEvent<Sold>(e => BookAsync().ConfigureAwait(false));", "async lambda")]
    [InlineData("OnEvent<Sold>(e => Grains.Till(\"a\").Peek());", "async lambda")]
    [InlineData("OnEvent<Sold>(AsyncVoid);", "async lambda")]
    [InlineData("OnEvents<Sold>(Topic, events => CountAsync());", "async lambda")]
    [InlineData("StartTimer(default, default, () => CountAsync());", "async lambda")]
    [InlineData("Send(to => CountAsync());", "async lambda")]
    [InlineData("new ObserverManager<IScreen>().Notify(screen => BookAsync());", "async lambda")]
    [InlineData("OnEvent<Sold>(e => Task.Factory.StartNew(async () => await BookAsync()));", "inner task")]
    [InlineData("new List<int>().ForEach(_ => BookAsync());", "foreach loop")]
    [InlineData("Parallel.For(0, 2, async i => await Task.Delay(i));", "foreach loop")]
    [InlineData("OnEvent<Sold>(Nested);", "inner task")]
    [InlineData("RunInBackground(work => { return Task.Delay(1).ContinueWith(_ => BookAsync()); });", "inner task")]
    [InlineData("Grains.RunTransactionAsync(async () => BookAsync());", "inner task")]
    [InlineData("flow.Step(\"a\", async _ => Task.Delay(1));", "inner task")]
    [InlineData("background.RunTurnAsync(() => BookAsync());", "must be synchronous")]
    [InlineData("new ServiceCollection().AddActorCluster(async options => await BookAsync());", "must be synchronous")]
    public async Task Work_that_the_runtime_cannot_await_is_reported(string statement, string remedy) =>
        await AssertErrorAsync(statement, "ACTOR070", remedy);

    [Theory]
    [InlineData("Send(async to => { await to.Till(\"a\").Count(); await to.Till(\"b\").Ring(); });")]
    [InlineData("Send(async to => State.Add(await to.Till(\"a\").Peek()));")]
    [InlineData("Send(async to => { foreach (var key in new[] { \"a\" }) await to.PublishAsync(Topic, key, new Sold()); });")]
    [InlineData("Send(async to => { await CountOnceAsync(to); await to.Till(\"b\").Ring(); });")]
    [InlineData("Send(to => CountTwiceAsync(to));")]
    [InlineData("Send(CountTwiceAsync);")]
    [InlineData("Remind(\"a\", default, me => CountTwiceAsync(me));")]
    public async Task Code_after_a_recorded_result_is_reported(string statement) => await AssertErrorAsync(statement, "ACTOR071", "never runs");

    [Theory]
    [InlineData("Publish(Topic, id.ToString(), new Sold());")]
    [InlineData("Grains.PublishAsync(Topic, $\"{id}\", new Sold());")]
    [InlineData("Grains.ReadTopicAsync<Sold>(Topic, id.ToString());")]
    [InlineData("_ = new KeyedEvent(id.ToString(), new Sold());")]
    public async Task The_default_text_of_a_Guid_is_a_warning_as_the_key_of_an_event(string statement) =>
        Assert.Equal([("ACTOR072", DiagnosticSeverity.Warning)], (await AnalyzeAsync(statement)).Select(found => (found.Id, found.Severity)));

    [Theory]
    [InlineData("Grains.GetGrain<IDevice>(id.ToString());")]
    [InlineData("Grains.Device(id.ToString());")]
    public async Task The_default_text_of_a_Guid_key_is_reported(string statement) => await AssertErrorAsync(statement, "ACTOR072", "hyphens");

    [Theory]
    [InlineData("OnEvent<Sold>(e => BookAsync()); OnEvent<Sold>(async e => await CountAsync()); OnEvent<Sold>(e => State.Add(1));")]
    [InlineData("OnEvent<Sold>(e => throw new Exception()); OnEvent<Sold>(e => _ = CountAsync()); OnEvent<Sold>(e => Grains.Till(\"a\").Count());")]
    [InlineData("OnEvent<Sold>(e => Task.WhenAny(Task.Delay(1))); OnEvent<Sold>(async e => await Task.WhenAny(Task.Delay(1)));")]
    [InlineData("OnEvent<Sold>(e => { Func<Task> later = () => { return Task.Delay(1); }; });")]
    [InlineData("StartTimer(default, default, async () => await BookAsync()); StartTimer(default, default, async _ => await BookAsync());")]
    [InlineData("StartTimer(default, default, me => me.Till(Identity).Peek()); StartTimer(default, default, me => me.Till(Identity).Count());")]
    [InlineData("Send(to => to.Till(\"a\").Peek()); Send(async to => await to.Till(\"a\").Count()); Send(to => CountOnceAsync(to));")]
    [InlineData("Send(async to => { await to.Till(\"a\").Ring(); await to.PublishAsync(Topic, []); await to.Till(\"a\").Count(); });")]
    [InlineData("new ObserverManager<IScreen>().Notify(screen => screen.Show()); _ = new Progress<int>(_ => BookAsync());")]
    [InlineData("Grains.RunTransactionAsync(async () => await Grains.Till(\"a\").Count()); flow.Call(\"a\", to => CountTwiceAsync(to));")]
    [InlineData("Publish(Topic, id, new Sold()); Publish(Topic, id.ToString(\"D\"), new Sold()); Grains.Till(id.ToString());")]
    public async Task Correct_code_is_not_reported(string statements) => Assert.Empty(await AnalyzeAsync(statements));

    static async Task AssertErrorAsync(string statement, string id, string text)
    {
        var found = Assert.Single(await AnalyzeAsync(statement));
        Assert.Equal((id, DiagnosticSeverity.Error), (found.Id, found.Severity));
        Assert.Contains(text, found.GetMessage(), StringComparison.Ordinal);
    }

    static async Task<List<Diagnostic>> AnalyzeAsync(string statements)
    {
        var source = $$"""
            public record Sold;
            public interface ITill : IGrain { Task Ring(); Task<int> Count(); ValueTask<int> Peek(); }
            public interface IDevice : IGrainWithGuidKey;
            public interface IScreen : IGrainObserver { ValueTask Show(); }
            class Shop : Grain<List<int>>
            {
                static readonly KeyedTopic Topic = new("sales");
                void Run(Guid id, BackgroundWork background, ActorCluster.Workflows.WorkflowContext flow) { {{statements}} }
                ValueTask BookAsync() => default;
                ValueTask<int> CountAsync() => default;
                async void AsyncVoid(Sold sold) => await BookAsync();
                Task<Task> Nested(Sold sold) => Task.FromResult(Task.Delay(1));
                async Task CountOnceAsync(IGrainCaller to) => await to.Till("a").Count();
                async Task CountTwiceAsync(IGrainCaller to) { await to.Till("a").Count(); await to.Till("b").Count(); }
            }
            """;
        CSharpGeneratorDriver.Create(new TypedGrainGenerator())
            .RunGeneratorsAndUpdateCompilation(ContractBuild.Compile(source), out var compiled, out _);
        var found = await compiled.WithAnalyzers([new DelegateAnalyzer(), new GuidKeyAnalyzer()]).GetAllDiagnosticsAsync();
        var ours = found.Where(diagnostic => !diagnostic.Id.StartsWith("CS", StringComparison.Ordinal)).ToList();
        Assert.DoesNotContain(found.Except(ours), diagnostic => diagnostic.Severity == DiagnosticSeverity.Error);
        return ours;
    }
}
