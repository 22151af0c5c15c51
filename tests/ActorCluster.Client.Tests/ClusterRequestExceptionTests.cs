using ActorCluster.Protocol;

namespace ActorCluster.Client.Tests;

public sealed class ClusterRequestExceptionTests
{
    [Theory]
    [InlineData(OutcomeKind.NotExecuted)]
    [InlineData(OutcomeKind.Unknown)]
    public void A_handler_that_found_no_quorum_has_failed_transiently_whatever_the_outcome(OutcomeKind outcome)
    {
        var error = ClusterRequestException.From(new Failure { Outcome = outcome, Code = ErrorCode.GrainFailed, Cause = ErrorCode.NoQuorum });

        Assert.Equal((outcome, ErrorCode.NoQuorum, true), (error.Outcome, error.Cause, error.IsTransient));
    }
}
