using System.Text.Json.Serialization;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Versioning;

/// <summary>A host does not execute a call whose argument has a value in a property that the host lacks.</summary>
public sealed class PropertyChangeTests : IDisposable
{
    readonly GrainTest _test = GrainTest.Of<CourierGrain>();

    public void Dispose() => _test.Dispose();

    [Theory]
    [InlineData(nameof(ICourier.Old), false)]
    [InlineData(nameof(ICourier.Old), true)]
    [InlineData(nameof(ICourier.OldWithNote), false)]
    public async Task A_new_property_with_a_value_waits_for_a_deployment(string host, bool released)
    {
        await AwaitsDeploymentAsync(new Redirect(_test, host, released).Courier("test").New(new("Main", Floor: 3)), "'Floor'");
        Assert.Equal(0, _test.State<Tally>().Count);
    }

    [Fact]
    public async Task Zero_false_and_empty_are_values_because_null_may_mean_something_else()
    {
        var host = Host(nameof(ICourier.Old));
        await AwaitsDeploymentAsync(host.New(new("Main", Floor: 0)), "'Floor'");
        await AwaitsDeploymentAsync(host.New(new("Main", Bell: "")), "'Bell'");
        await AwaitsDeploymentAsync(host.New(new("Main", HasLift: false)), "'HasLift'");
        await AwaitsDeploymentAsync(host.New(new("Main", Doors: [])), "'Doors'");
        await AwaitsDeploymentAsync(host.New(new("Main") { Tip = 1 }), "'Tip'");
        Assert.Equal(0, _test.State<Tally>().Count);
    }

    [Fact]
    public async Task A_nested_property_and_a_private_field_count_too()
    {
        await AwaitsDeploymentAsync(Host(nameof(ICourier.OldMany)).NewMany([new("a"), new("b", Floor: 3)], 1), "'Floor'");
        await AwaitsDeploymentAsync(Host(nameof(ICourier.Old)).New(new NewStop("Main").WithCode(7)), "'_code'");
    }

    [Fact]
    public async Task A_property_without_a_value_and_one_that_is_declared_as_removed_are_ignored()
    {
        await Host(nameof(ICourier.Old)).New(new("Main"));
        await Host(nameof(ICourier.Retired)).New(new NewStop("Main", Floor: 3).WithCode(7));
        await Host(nameof(ICourier.Tolerant)).New(new("Main", Floor: 3));
        Assert.Equal(3, _test.State<Tally>().Count);
    }

    [Fact]
    public async Task A_reply_can_have_new_properties() => Assert.Equal(new OldStop("Main"), await Host(nameof(ICourier.NewReply)).OldReply());

    static async Task AwaitsDeploymentAsync(Task call, string property)
    {
        var failure = (await Assert.ThrowsAnyAsync<GrainCallException>(() => call)).Failure;
        Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.InvalidArgument, true), (failure.Outcome, failure.Code, failure.AwaitsDeployment));
        Assert.Contains(property, failure.Message, StringComparison.Ordinal);
    }

    ICourier Host(string version) => new Redirect(_test, version).Courier("test");
}

public sealed record OldStop(string Street);

public sealed record NewStop(string Street, int? Floor = null, string? Bell = null, bool? HasLift = null, List<int>? Doors = null)
{
    int? _code;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public decimal Tip { get; init; }

    public NewStop WithCode(int code)
    {
        _code = code + (_code ?? 0);
        return this;
    }
}

public sealed record RetiredStop(string Street)
{
    [JsonIgnore]
    readonly int _code = 1;

    [JsonIgnore]
    public int Floor => _code;
}

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
public sealed record TolerantStop(string Street);

public interface ICourier : IGrain
{
    Task Old(OldStop place);

    Task OldWithNote(OldStop place, string? note = null);

    Task OldMany(List<OldStop> places, int count);

    Task New(NewStop place);

    Task NewMany(List<NewStop> places, int count);

    Task Retired(RetiredStop place);

    Task Tolerant(TolerantStop place);

    Task<OldStop> OldReply();

    Task<NewStop> NewReply();
}

sealed class CourierGrain : Grain<Tally>, ICourier
{
    public Task Old(OldStop place) => Count();

    public Task OldWithNote(OldStop place, string? note) => Count();

    public Task OldMany(List<OldStop> places, int count) => Count();

    public Task New(NewStop place) => Count();

    public Task NewMany(List<NewStop> places, int count) => Count();

    public Task Retired(RetiredStop place) => Count();

    public Task Tolerant(TolerantStop place) => Count();

    public Task<OldStop> OldReply() => Task.FromResult(new OldStop("Main"));

    public Task<NewStop> NewReply() => Task.FromResult(new NewStop("Main", Floor: 3));

    Task<int> Count() => Task.FromResult(++State.Count);
}
