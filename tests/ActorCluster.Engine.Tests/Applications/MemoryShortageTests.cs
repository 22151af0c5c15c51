using System.Text;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Applications;

public interface IScale : IGrain
{
    Task<int> Weigh(Parcel parcel);

    [ReadOnly]
    Task<int> Read();

    Task Pack();
}

/// <summary>An argument or a state whose deserialization runs out of memory once, when a test specifies it.</summary>
public sealed class Parcel
{
    internal static bool FailsNext { get; set; }

    /// <summary>Gets or sets a weight whose deserialization always runs out of memory.</summary>
    internal static int? TooHeavy { get; set; }

    public int Grams
    {
        get;
        set
        {
            (var fails, FailsNext) = (FailsNext, false);
            field = fails || value == TooHeavy ? throw new InsufficientMemoryException() : value;
        }
    }
}

public class ScaleGrain : Grain<Parcel>, IScale
{
    public Task<int> Weigh(Parcel parcel) => Task.FromResult(State.Grams = parcel.Grams);

    public Task<int> Read() => Task.FromResult(new Parcel { Grams = State.Grams }.Grams);

    public Task Pack()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }
}

[GrainIndex(nameof(Parcel.Grams))]
public sealed class IndexedScaleGrain : ScaleGrain;

/// <summary>Tests requests that arrive while another grain has taken all memory of the node. None may be reported as invalid data.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class MemoryShortageTests
{
    const string Kind = "scale";

    public static TheoryData<int> ApplicationNodes => [0, 1];

    [Theory]
    [MemberData(nameof(ApplicationNodes))]
    public void A_valid_message_is_not_rejected(int applicationNodes) => Run(applicationNodes, async cluster =>
    {
        var weight = cluster.Client().Scale("a").Weigh(new Parcel { Grams = 8 });
        Parcel.FailsNext = true;

        Assert.Equal(8, await weight);
    });

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    public void A_read_is_retried(int applicationNodes, bool needsActivation) => Run(applicationNodes, async cluster =>
    {
        if (needsActivation) await cluster.Client().Scale("a").Pack();
        await Task.Delay(TimeSpan.FromSeconds(1), cluster.Time);
        Parcel.FailsNext = true;

        Assert.Equal(7, await cluster.Client().Scale("a").Read());
    });

    [Theory]
    [MemberData(nameof(ApplicationNodes))]
    public void A_read_that_never_fits_fails_and_names_the_cause(int applicationNodes) => Run(applicationNodes, async cluster =>
    {
        Parcel.TooHeavy = 7;
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => cluster.Client().Scale("a").Read());

        Assert.Contains("no memory to", failure.Message, StringComparison.Ordinal);
    });

    [Theory]
    [MemberData(nameof(ApplicationNodes))]
    public void A_list_does_not_show_a_state_as_unreadable(int applicationNodes) => Run(applicationNodes, async cluster =>
    {
        Parcel.FailsNext = true;
        var page = await cluster.Client().ListGrains(Kind).WithState().ToPageAsync();

        Assert.Equal("""{"Grams":7}""", Assert.Single(page.Items).StateJson);
    });

    [Theory]
    [MemberData(nameof(ApplicationNodes))]
    public void An_import_does_not_reject_a_valid_line(int applicationNodes) => Run(applicationNodes, async cluster =>
    {
        using var file = new MemoryStream(Encoding.UTF8.GetBytes("""{"identity":"b","state":{"Grams":8}}"""));
        Parcel.FailsNext = true;
        var result = await cluster.Run.Client(0).Transfer.ImportAsync(Kind, file);

        Assert.Equal(1, result.Created);
    });

    [Theory]
    [MemberData(nameof(ApplicationNodes))]
    public void A_repair_does_not_treat_the_replaced_state_as_unreadable(int applicationNodes) => Run(applicationNodes, async cluster =>
    {
        const string Json = """{"Grams":8,"OfNextVersion":true}""";
        var repair = cluster.Run.Client(0).Repair;
        await repair.ReplaceStateAsync(Kind, "a", Json, ifVersion: null, allowUnknown: true);
        Parcel.FailsNext = true;

        // Only the replaced state shows that the unknown property is not a typing mistake.
        await repair.ReplaceStateAsync(Kind, "a", Json, ifVersion: null);
    });

    [Theory]
    [MemberData(nameof(ApplicationNodes))]
    public void A_list_names_the_grain_that_never_fits(int applicationNodes) => Run(applicationNodes, async cluster =>
    {
        Parcel.TooHeavy = 7;
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => cluster.Client().ListGrains(Kind).WithState().ToPageAsync());

        Assert.Contains("no memory to read the state of scale/a", failure.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_stalled_index_records_a_fault_of_the_grain_that_never_fits() => Run(applicationNodes: 1, async cluster =>
    {
        Parcel.TooHeavy = 7;
        await cluster.DeployAsync(0, new GrainKinds().Add<IndexedScaleGrain>(Kind));
        await Task.Delay(TimeSpan.FromSeconds(10), cluster.Time);
        Parcel.TooHeavy = null;

        Assert.Contains("scale/a", Assert.Single(cluster.Run.Applications[0]!.Node.Faults), StringComparison.Ordinal);
    });

    static void Run(int applicationNodes, Func<GrainCluster, Task> scenario)
    {
        var options = new GrainSimulationOptions { Nodes = 3, Faults = [], IsNetworkReliable = true, ApplicationNodes = applicationNodes };
        GrainSimulation.Run(1, _ => new GrainKinds().Add(Kind, () => new ScaleGrain()), async cluster =>
        {
            Parcel.FailsNext = false;
            Parcel.TooHeavy = null;
            await cluster.Client().Scale("a").Weigh(new Parcel { Grams = 7 });
            await scenario(cluster);
            Assert.False(Parcel.FailsNext);
        }, options);
    }
}
