using ActorCluster.Protocol.Grains;
using ActorCluster.Simulation.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>The events of a topic without keys do not stay forever, and its positions continue.</summary>
public sealed class TopicRetentionTests : IDisposable
{
    const string Topic = "news";

    readonly GrainTest _test = GrainTest.Of<Testing.Invoices.InvoiceGrain>();

    public void Dispose() => _test.Dispose();

    [Fact]
    public async Task An_event_expires_after_seven_days()
    {
        await PublishAsync();
        _test.Advance(TimeSpan.FromDays(4));
        await PublishAsync();
        Assert.Equal((1ul, 3ul), await PositionsAsync());
        _test.Advance(TimeSpan.FromDays(4));
        Assert.Equal((2ul, 3ul), await PositionsAsync());
        _test.Advance(TimeSpan.FromDays(4));
        Assert.Equal((3ul, 3ul), await PositionsAsync());
    }

    [Fact]
    public async Task Clearing_removes_the_history_too()
    {
        for (var i = 0; i < 5; i++) await PublishAsync(new string('x', 60_000));
        Assert.Equal((1ul, 6ul), await PositionsAsync());
        await new TopicOperations(_test).ClearAsync(Topic);
        Assert.Equal((6ul, 6ul), await PositionsAsync());
        Assert.Equal(6ul, (await PublishAsync()).Position);
    }

    Task<TopicPublished> PublishAsync(string text = "") => _test.PublishAsync(Topic, new StringValue { Value = text });

    async Task<(ulong First, ulong Next)> PositionsAsync()
    {
        var page = await GrainTopics.CallAsync<TopicRead, TopicEvents>(_test, Topic, new TopicRead(), CancellationToken.None);
        return (page.FirstPosition, page.NextPosition);
    }
}
