using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A handler that only writes to other grains leaves no log entry, but its activation still recognizes a retry.</summary>
public sealed class LostReplyTests : RuleTest
{
    int _attempts;

    public LostReplyTests() => Options = Options with { Tamper = LoseFirstReply };

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    public void A_forwarded_write_takes_effect_once(int workers, bool throws) => Run(
        kinds => kinds.Add("forwarder", () => new Forwarder(throws, Delay), new GrainKindOptions { Workers = workers }),
        async () =>
        {
            // The first worker is busy during the first attempt, and idle during the retry.
            await Probe("b").Add(0);
            var busy = Cluster.Client().CallAsync<Empty>("forwarder", "a", new Int32Value { Value = 500 });
            await Delay(300);
            var failure = await Record.ExceptionAsync(() => Cluster.Client().CallAsync<Empty>("forwarder", "a", new Empty()));
            await busy;
            Assert.Equal((2, throws, 1), (_attempts, failure is not null, await Probe("b").Balance()));
        });

    [Fact]
    public void A_stream_that_fails_after_a_write_does_not_invite_a_retry() => Run(async () =>
    {
        var stream = Probe("a").Streaming(Script(async me =>
        {
            await me.Probe("b").Add(1);
            throw new TimeoutException();
        }));
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(async () => await stream.ToListAsync());
        Assert.Equal(OutcomeKind.Unknown, failure.Outcome);
    });

    void LoseFirstReply(LinkMessage request, LinkMessage response)
    {
        if (request.GrainRequest?.Call.MessageType == Empty.Descriptor.FullName && ++_attempts == 1)
            response.GrainReply = new() { Failure = Failures.Unknown(ErrorCode.DeadlineExceeded, "the reply was late") };
    }

    sealed class Forwarder : ReplicatedGrain<Empty>
    {
        public Forwarder(bool throws, Func<int, Task> delay)
        {
            On<Int32Value>(async (ms, _) => await delay(ms.Value));
            On<Empty>(async (_, _) =>
            {
                await delay(500);
                await Grains.Probe("b").Add(1);
                if (throws) throw new TimeoutException();
            });
        }
    }
}
