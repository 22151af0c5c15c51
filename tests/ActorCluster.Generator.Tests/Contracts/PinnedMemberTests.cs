using System.Text.Json;
using Google.Protobuf;

namespace ActorCluster.Generator.Tests.Contracts;

/// <summary>The attribute that the contract's error advises for a renamed member keeps its stored name, and changes no other JSON.</summary>
public sealed class PinnedMemberTests
{
    const string Stored = """{"Items":[{"Sku":"a","Units":2}],"Owner":"ann","_points":7}""";

    [Fact]
    public void Renamed_members_are_read_and_written_under_their_previous_names()
    {
        var format = GrainFormat.Json<Cart>();
        var cart = format.Read(ByteString.CopyFromUtf8(Stored));
        Assert.Equal((new Line("a", 2), "ann", 7), (Assert.Single(cart.Lines), cart.Customer, cart.Score()));
        Assert.Equal(Stored, format.Write(cart).ToStringUtf8());
        Assert.Null(JsonMembers.FindUnknown(typeof(Cart), JsonElement.Parse(Stored), GrainJsonAttribute.OptionsOf(typeof(object))));
        Assert.Equal("""{"lines":[{"article":"a","count":2}],"customer":"ann"}""", JsonSerializer.Serialize(cart, JsonSerializerOptions.Web));
    }

    public sealed record Line([WireName("Sku")] string Article, [property: WireName("Units")] int Count);

    public sealed class Cart
    {
        [WireName("_points")]
        int _score;

        [WireName("Items")]
        public List<Line> Lines { get; } = [];

        [WireName("Owner")]
        public string Customer { get; set; } = "";

        public int Score() => _score;

        public void Reward() => _score++;
    }
}
