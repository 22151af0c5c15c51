using ActorCluster.Calls;
using Google.Protobuf;

namespace ActorCluster.Serialization.Tests;

/// <summary>A handler does not get an event without one of its values.</summary>
public sealed class EventPropertyTests
{
    static readonly EventType Type = EventType.Of(typeof(Paid));

    [Fact]
    public void A_new_property_waits_for_a_deployment()
    {
        var written = Type.Write(new Paid(5)).ToStringUtf8();
        var newer = ByteString.CopyFromUtf8(written.Replace("}", ""","Tip":3}""", StringComparison.Ordinal));
        Assert.Contains("'Tip'", Assert.Throws<NotDeployedException>(() => Type.Read(newer)).Message, StringComparison.Ordinal);
        Assert.Equal(new Paid(5), Type.Inspect(newer));
    }

    [Fact]
    public void A_subscriber_with_a_type_of_its_own_declares_only_what_it_needs() =>
        Assert.Equal(new Paid(5), Type.Read(EventType.Of(typeof(Tipped)).Write(new Tipped(5, 3))));

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"Cents":5,"Tip":3}""")]
    public void An_event_that_a_user_has_written_must_fit_its_type(string json)
    {
        Type.CheckComplete(ByteString.CopyFromUtf8("""{"Cents":0}"""));
        Assert.Throws<InvalidDataException>(() => Type.CheckComplete(ByteString.CopyFromUtf8(json)));
    }

    sealed record Paid(int Cents);

    sealed record Tipped(int Cents, int Tip);
}
