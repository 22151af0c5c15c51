using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Simulation.Tests.Applications;

public interface IScale : IGrain
{
    Task<int> Weigh(Parcel parcel);
}

/// <summary>An argument whose deserialization runs out of memory as often as a test specifies.</summary>
public sealed class Parcel
{
    internal static int Shortages { get; set; }

    public int Grams
    {
        get;
        set
        {
            if (Shortages-- > 0) throw new InsufficientMemoryException();
            field = value;
        }
    }
}

public sealed class ScaleGrain : Grain<RegisterState>, IScale
{
    public Task<int> Weigh(Parcel parcel) => Task.FromResult(parcel.Grams);
}

/// <summary>Tests calls that arrive while another grain has taken all memory of the node.</summary>
public sealed class MemoryShortageTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_valid_message_is_not_rejected_as_invalid(int applicationNodes)
    {
        var options = new GrainSimulationOptions { Nodes = 3, Faults = [], IsNetworkReliable = true, ApplicationNodes = applicationNodes };
        GrainSimulation.Run(1, _ => new GrainKinds().Add("scale", () => new ScaleGrain()), async cluster =>
        {
            var weight = cluster.Client().Scale("a").Weigh(new Parcel { Grams = 7 });
            Parcel.Shortages = 1;

            Assert.Equal(7, await weight);
            Assert.True(Parcel.Shortages < 0);
        }, options);
    }
}
