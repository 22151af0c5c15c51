using System.Reflection;
using System.Runtime.Loader;
using ActorCluster.Grains;
using ActorCluster.Workflows;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorCluster.Cluster.Tests.Topics;

/// <summary>Events and signals whose base type is in another assembly, as it is when contracts and events are separate projects.</summary>
public sealed class EventsOfOtherAssembliesTests(EventsOfOtherAssembliesTests.Application application)
    : IClassFixture<EventsOfOtherAssembliesTests.Application>
{
    static readonly Assembly Barn = Load("Barn", """
        namespace Barn { record Milked : FarmEvent; record Fed : FarmEvent; record Sold : FarmEvent; record Opened : IGateEvent; }
        namespace Barn { [WireName("Counted")] record Counted : FarmEvent; record Escaped : FarmEvent, IGateEvent; }
        namespace Barn { class Herd : System.Collections.ArrayList, IGateEvent; }
        """);

    static readonly Assembly Field = Load("Field", """
        namespace Field { record Sold : FarmEvent; [WireName("Counted")] record Counted : FarmEvent; record Locked : LockEvent; }
        namespace Field { [WireName("Weighed")] record Weighed : FarmEvent; }
        """);

    IGrainCaller Grains => application.Host.Grains;

    [Theory]
    [InlineData("Barn.Milked", "FarmEvent Barn.Milked")]
    [InlineData("Barn.Opened", "IGateEvent Barn.Opened")]
    [InlineData("Barn.Fed", "FarmEvent Barn.Fed")]
    [InlineData("Field.Sold", "FarmEvent Field.Sold")]
    [InlineData("Field.Locked", "LockEvent Field.Locked")]
    [InlineData("Field.Weighed", "FarmEvent ActorCluster.Cluster.Tests.Topics.Weighed")]
    [InlineData("ActorCluster.Cluster.Tests.Topics.Fed", "FarmEvent ActorCluster.Cluster.Tests.Topics.Fed")]
    public async Task A_subscriber_gets_the_event_in_its_most_specific_handler(string type, string expected)
    {
        await Grains.SubscribeAsync(type, Grains.Farmer(type));
        await Grains.PublishAsync(type, New(type));
        Assert.Equal([expected], await UntilAsync(Grains.Farmer(type).Seen, seen => seen.Count > 0));
    }

    [Fact]
    public async Task A_keyed_topic_delivers_it()
    {
        await Grains.PublishAsync(FarmerGrain.Keyed, "keyed", New("Barn.Milked"));
        Assert.Equal(["batch Barn.Milked"], await UntilAsync(Grains.Farmer("keyed").Seen, seen => seen.Count > 0));
    }

    [Fact]
    public async Task An_ambiguous_name_fails_only_its_event()
    {
        await Grains.PublishAsync("counts", New("Barn.Counted"));
        await Grains.PublishAsync("counts", New("Barn.Sold"));

        var error = await Assert.ThrowsAsync<InvalidDataException>(() => ReadAsync("counts", 1));

        Assert.Contains("Barn.Counted", error.Message, StringComparison.Ordinal);
        Assert.Contains("Field.Counted", error.Message, StringComparison.Ordinal);
        Assert.Equal(New("Barn.Sold"), await ReadAsync("counts", 2));
    }

    [Fact]
    public async Task An_event_that_fits_two_unrelated_handlers_runs_neither()
    {
        await Grains.SubscribeAsync("escapes", Grains.Farmer("escapes"));
        await Grains.PublishAsync("escapes", New("Barn.Escaped"));
        await application.Host.LoggedAsync("Barn.Escaped fits the handlers of both").WaitAsync(WaitTimeout);
        Assert.Empty(await Grains.Farmer("escapes").Seen());
    }

    [Fact]
    public async Task A_reader_finds_a_type_that_is_loaded_after_its_first_event()
    {
        await Grains.PublishAsync("late", new Fed());
        Assert.Equal(new Fed(), await ReadAsync("late", 1));
        var late = Activator.CreateInstance(Load("Orchard", "record Picked : FarmEvent;").GetType("Picked")!)!;
        await Grains.PublishAsync("late", late);
        Assert.Equal(late, await ReadAsync("late", 2));
    }

    [Fact]
    public async Task A_workflow_gets_such_a_signal_and_skips_an_ambiguous_one()
    {
        var harvest = Grains.Workflow<Harvest>("h");
        await harvest.StartAsync(0);
        await harvest.SignalAsync(New("Barn.Counted"));
        await harvest.SignalAsync(New("Barn.Milked"));
        Assert.Equal("Barn.Milked", await harvest.GetResultAsync(Soon));
    }

    static object New(string type) =>
        Activator.CreateInstance(Barn.GetType(type) ?? Field.GetType(type) ?? typeof(Fed).Assembly.GetType(type)!)!;

    static Assembly Load(string name, string source)
    {
        var tree = CSharpSyntaxTree.ParseText($"using ActorCluster; using ActorCluster.Cluster.Tests.Topics; {source}");
        using var image = new MemoryStream();
        var result = CSharpCompilation.Create(name, [tree], PlatformAssemblies.References, new(OutputKind.DynamicallyLinkedLibrary)).Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        image.Position = 0;
        return AssemblyLoadContext.Default.LoadFromStream(image);
    }

    async Task<FarmEvent> ReadAsync(string topic, ulong from) => (await Grains.ReadTopicAsync<FarmEvent>(topic, from, Soon).FirstAsync()).Value;

    public sealed class Application : IAsyncLifetime
    {
        internal TestApplication Host { get; } = TestApplication.Of(
            services => services.AddGrain<FarmerGrain>().AddWorkflow<Harvest>());

        public Task InitializeAsync()
        {
            Assert.NotEqual(Barn, Field); // This loads both before the node starts.
            return Host.StartAsync();
        }

        public Task DisposeAsync() => Host.DisposeAsync().AsTask();
    }
}

public abstract record FarmEvent;

public abstract record LockEvent : FarmEvent;

public interface IGateEvent;

public sealed record Fed : FarmEvent;

[WireName("Weighed")]
public sealed record Weighed : FarmEvent;

public interface IFarmer : IGrain
{
    [ReadOnly]
    Task<List<string>> Seen();
}

public sealed class FarmerGrain : Grain<List<string>>, IFarmer
{
    public static readonly KeyedTopic Keyed = new("farm") { Shards = 1 };

    public FarmerGrain()
    {
        OnEvent<FarmEvent>(happened => State.Add($"FarmEvent {happened.GetType()}"));
        OnEvent<LockEvent>(happened => State.Add($"LockEvent {happened.GetType()}"));
        OnEvent<IGateEvent>(happened => State.Add($"IGateEvent {happened.GetType()}"));
        OnEvents<FarmEvent>(Keyed, events => State.AddRange(events.Select(one => $"batch {one.Value.GetType()}")));
    }

    public Task<List<string>> Seen() => Task.FromResult(State);
}

[Workflow("harvest")]
public sealed class Harvest : Workflow<int, string>
{
    public override async Task<string> RunAsync(WorkflowContext flow, int input) => (await flow.WaitForSignal<FarmEvent>()).GetType().ToString();
}
