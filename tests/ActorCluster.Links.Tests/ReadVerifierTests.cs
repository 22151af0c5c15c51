using ActorCluster.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace ActorCluster.Links.Tests;

/// <summary>A caller confirms the reads of one partition with the stamps of two followers. The test carries the pings.</summary>
public sealed class ReadVerifierTests : IPingedNodes
{
    const uint Partition = 7;

    static readonly SupportStamp Second = new() { Node = 2, Incarnation = 1, Counter = 5 };
    static readonly SupportStamp Third = new() { Node = 3, Incarnation = 1, Counter = 9 };
    static readonly ReadCondition OfOne = new() { Needed = 1, Stamps = { Second, Third } };

    readonly FakeTimeProvider _time = new();
    readonly List<(string Address, ulong Number)> _pings = [];
    readonly ReadVerifier _reads;

    public ReadVerifierTests()
    {
        _reads = new ReadVerifier(this, _time);
        var first = _reads.Begin(Partition);
        _reads.Hear("second", first.Number, Second);
        _reads.Hear("third", first.Number, Third);
    }

    [Fact]
    public async Task A_reply_waits_for_a_stamp_that_is_newer_than_its_call()
    {
        var read = _reads.Begin(Partition);
        var verified = _reads.VerifyAsync(read, OfOne).AsTask();
        Assert.Equal([("second", read.Number), ("third", read.Number)], _pings);

        _reads.Hear("second", read.Number - 1, Second);
        Assert.False(verified.IsCompleted);
        _reads.Hear("third", read.Number, Third);
        Assert.True(await verified);
    }

    [Fact]
    public async Task After_a_read_the_next_call_pings_together_with_its_request()
    {
        _ = _reads.VerifyAsync(_reads.Begin(Partition), OfOne).AsTask();
        _pings.Clear();

        var read = _reads.Begin(Partition);
        _reads.Begin(Partition + 1);
        Assert.Equal([("second", read.Number), ("third", read.Number)], _pings);
        _reads.Hear("second", read.Number, Second);

        Assert.True(await _reads.VerifyAsync(read, OfOne));
        Assert.Equal(2, _pings.Count);
    }

    [Theory]
    [InlineData(1, 6)]
    [InlineData(2, 5)]
    public async Task A_stamp_of_another_epoch_does_not_count(ulong incarnation, ulong counter)
    {
        var read = _reads.Begin(Partition);
        var verified = _reads.VerifyAsync(read, new ReadCondition(OfOne) { Needed = 2 });

        _reads.Hear("third", read.Number, Third);
        _reads.Hear("second", read.Number, new SupportStamp(Second) { Incarnation = incarnation, Counter = counter });

        Assert.False(await verified);
    }

    [Fact]
    public async Task Silent_followers_delay_one_reply_and_then_leave_the_reads_to_their_leaders()
    {
        var (first, second) = (_reads.Begin(Partition), _reads.Begin(Partition));
        var verified = _reads.VerifyAsync(first, OfOne);
        _time.Advance(2 * ReadVerifier.Patience);

        Assert.False(await verified);
        Assert.False(await _reads.VerifyAsync(second, OfOne));
        Assert.Single(_pings, ping => ping.Address == "all");
        Assert.Equal(ReadVerifier.CallsAfterFailure, CountUntilOffer());
    }

    [Fact]
    public async Task A_caller_that_cannot_verify_any_condition_offers_ever_more_rarely()
    {
        var ofStranger = new ReadCondition { Needed = 1, Stamps = { new SupportStamp { Node = 9 } } };
        for (var factor = 1; factor <= 4; factor *= 2)
        {
            Assert.False(await _reads.VerifyAsync(_reads.Begin(Partition), ofStranger));
            Assert.Equal(factor * ReadVerifier.CallsAfterFailure, CountUntilOffer());
        }
    }

    [Fact]
    public async Task A_call_that_has_not_offered_to_confirm_verifies_nothing() => Assert.False(await _reads.VerifyAsync(default, OfOne));

    int CountUntilOffer() => Enumerable.Range(1, int.MaxValue).First(_ => _reads.Begin(Partition).Number > 0);

    void IPingedNodes.Ping(string address, ulong number) => _pings.Add((address, number));

    void IPingedNodes.PingAll(ulong number) => _pings.Add(("all", number));
}
