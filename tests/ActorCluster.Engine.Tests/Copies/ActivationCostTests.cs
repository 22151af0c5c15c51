using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Copies;

public interface IParcel : IGrain
{
    Task Weigh(int grams);

    Task<int> Grams();
}

[JsonConverter(typeof(Converter))]
public readonly record struct ParcelWeight(int Grams)
{
    public sealed class Converter : JsonConverter<ParcelWeight>
    {
        public static int Reads { get; set; }

        public override ParcelWeight Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            Reads++;
            return new(reader.GetInt32());
        }

        public override void Write(Utf8JsonWriter writer, ParcelWeight value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Grams);
    }
}

public sealed class ParcelState
{
    public ParcelWeight Weight { get; set; }

    /// <summary>A state of this size stays deserialized between turns, whenever garbage is collected.</summary>
    public string Notes { get; set; } = "";
}

public sealed class ParcelGrain : Grain<ParcelState>, IParcel
{
    public Task Weigh(int grams)
    {
        State.Weight = new(grams);
        State.Notes = new string('x', 2_000);
        return Task.CompletedTask;
    }

    public Task<int> Grams() => Task.FromResult(State.Weight.Grams);
}

public sealed class ActivationCostTests : RuleTest
{
    [Fact]
    public void The_first_call_of_an_activation_does_not_parse_the_state_again() => Run(kinds => kinds.Add<ParcelGrain>("parcel"), async () =>
    {
        var parcel = Client.Parcel("a");
        await parcel.Weigh(700);
        await Cluster.Repair().DeactivateAsync("parcel", "a");
        ParcelWeight.Converter.Reads = 0;

        Assert.Equal(700, await parcel.Grams());

        // The activation parses the state, and reads the converter's value back when it checks that the state is complete.
        Assert.Equal(2, ParcelWeight.Converter.Reads);
    });
}
