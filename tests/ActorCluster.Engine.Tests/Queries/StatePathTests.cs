using ActorCluster.Grains.Features.Queries;

namespace ActorCluster.Engine.Tests.Queries;

/// <summary>A filter can name a member as the stored JSON does.</summary>
public sealed class StatePathTests
{
    [Theory]
    [InlineData("Address.City")]
    [InlineData("Address.town")]
    [InlineData("ship_to.town")]
    public void A_path_accepts_a_pinned_name(string path) =>
        Assert.Equal("Oslo", new StatePath(typeof(Parcel), path).Read(new Parcel { Address = new("Oslo") }));

    public sealed class Parcel
    {
        [WireName("ship_to")]
        public Place? Address { get; set; }
    }

    public sealed record Place([WireName("town")] string City);
}
