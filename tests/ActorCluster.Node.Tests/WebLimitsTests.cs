using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Web;

namespace ActorCluster.Node.Tests;

/// <summary>Tests the relations between the limits in <see cref="WebLimits"/>.</summary>
public sealed class WebLimitsTests
{
    [Fact]
    public void The_largest_put_fits_a_gRPC_message() =>
        AtMost(Limits.MaxKeyBytes + Limits.MaxValueBytes + (2 * RequestValidation.MaxHeaderLength), WebLimits.GrpcMessageBytes);

    [Fact]
    public void A_request_may_wait_until_its_deadline() =>
        AtMost(WebLimits.DeadlineMs, RequestValidation.MaxWaitMs);

    [Fact]
    public void Input_is_checked_to_a_greater_depth_than_it_is_parsed() =>
        AtMost(Math.Max(WebLimits.JsonDepth, Web.DeadLetters.DeadLetterView.MaxArgumentDepth) + 1, WebLimits.CheckedJsonDepth);

    [Fact]
    public void A_replica_can_queue_all_watches_and_streams_of_one_node() =>
        AtMost(WebLimits.Watches + WebLimits.GrpcStreams, Keyspace.KeyFeed.MaxWaiting);

    static void AtMost(long value, long limit) => Assert.InRange(value, 1, limit);
}
