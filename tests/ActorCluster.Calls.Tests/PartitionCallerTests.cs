using ActorCluster.Protocol;

namespace ActorCluster.Calls.Tests;

/// <summary>Guarantees G4 and G6 at the caller, for nodes and clients alike: each call takes effect once and reports its true outcome.</summary>
public sealed class PartitionCallerTests
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(false, OutcomeKind.NotExecuted)]
    [InlineData(true, OutcomeKind.Unknown)]
    public async Task A_handler_failure_keeps_its_cause_regardless_of_the_previous_attempt(bool isLost, OutcomeKind outcome)
    {
        await using var partition = new ScriptedPartition(null, isLost ? Answer.LoseReply : Answer.NotLeader, Answer.HandlerMissesDeadline);

        var failure = (await partition.PutAsync()).Failure!;

        Assert.Equal((ErrorCode.GrainFailed, ErrorCode.DeadlineExceeded, outcome), (failure.Code, failure.Cause, failure.Outcome));
    }

    [Fact]
    public async Task A_lost_reply_is_retried_with_the_same_sequence_number_and_takes_effect_once()
    {
        await using var partition = new ScriptedPartition(null, Answer.LoseReply, Answer.LoseReply);

        Assert.Equal((1ul, null), await partition.PutAsync());
        Assert.Equal(1ul, partition.Puts);
        Assert.Equal(["100/1/1", "100/1/1", "100/1/1"], partition.Attempts);
    }

    [Fact]
    public async Task A_rejected_request_is_retried_with_the_same_sequence_number_after_its_remedy()
    {
        await using var partition = new ScriptedPartition(
            new CallOptions { RequestTimeout = Patience, AttemptTimeout = Patience, MaxInFlight = 1 }, Answer.LoseReply, Answer.TableUnknown);

        Assert.Null(await partition.PutWithRemedyAsync());
        Assert.Equal(["100/1/1", "100/1/1", "0/0/0", "100/1/1"], partition.Attempts);
    }

    [Theory]
    [InlineData(Answer.NotLeader, OutcomeKind.NotExecuted)]
    [InlineData(Answer.LoseReply, OutcomeKind.Unknown)]
    internal async Task A_remedy_that_fails_leaves_the_outcome_as_the_attempts_before_have_it(Answer first, OutcomeKind outcome)
    {
        await using var partition = new ScriptedPartition(null, first, Answer.TableUnknown, Answer.Overloaded);

        var failure = await partition.PutWithRemedyAsync();
        Assert.Equal((ErrorCode.Overloaded, outcome), (failure!.Code, failure.Outcome));
    }

    [Fact]
    public async Task Calls_use_increasing_sequence_numbers_and_report_the_lowest_pending_one()
    {
        await using var partition = new ScriptedPartition();
        for (var i = 1ul; i <= 3; i++) Assert.Equal((i, null), await partition.PutAsync());
        Assert.Equal(["100/1/1", "100/2/2", "100/3/3"], partition.Attempts);
    }

    [Fact]
    public async Task A_session_that_expired_while_idle_is_replaced()
    {
        await using var partition = new ScriptedPartition(null, Answer.Reply, Answer.SessionExpired);
        await partition.PutAsync();
        Assert.Equal((2ul, null), await partition.PutAsync());
        Assert.Equal(["100/1/1", "100/2/2", "200/1/1"], partition.Attempts);
    }

    [Fact]
    public async Task A_session_that_expired_with_a_reply_lost_leaves_the_outcome_unknown()
    {
        await using var partition = new ScriptedPartition(null, Answer.LoseReply, Answer.SessionExpired);
        var (_, failure) = await partition.PutAsync();
        Assert.Equal((ErrorCode.SessionExpired, OutcomeKind.Unknown), (failure!.Code, failure.Outcome));
        Assert.Equal(1ul, partition.Puts); // the put did take effect
    }

    [Fact]
    public async Task At_the_deadline_rejections_alone_mean_not_executed()
    {
        await using var partition = new ScriptedPartition(null, Answer.NotLeader, Answer.NotLeader);
        var failure = await partition.PutUntilScriptEndsAsync();
        Assert.Equal((ErrorCode.NoQuorum, OutcomeKind.NotExecuted), (failure.Code, failure.Outcome));
        Assert.Equal(0ul, partition.Puts);
    }

    [Fact]
    public async Task At_the_deadline_one_lost_reply_means_unknown_whatever_came_after()
    {
        await using var partition = new ScriptedPartition(null, Answer.LoseReply, Answer.NotLeader, Answer.NotLeader);
        Assert.Equal(OutcomeKind.Unknown, (await partition.PutUntilScriptEndsAsync()).Outcome);
        Assert.Equal(1ul, partition.Puts);
    }

    [Fact]
    public async Task A_deadline_that_interrupts_an_attempt_still_reports_why_earlier_ones_failed()
    {
        await using var partition = new ScriptedPartition(null, Answer.NotLeader, Answer.Silence);
        var failure = await partition.PutUntilScriptEndsAsync();
        Assert.Equal(OutcomeKind.Unknown, failure.Outcome);
        Assert.EndsWith("as the test wants", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_redirect_does_not_hide_why_the_leader_has_rejected_the_request()
    {
        await using var partition = new ScriptedPartition(null, Answer.NotAMember, Answer.Redirect, Answer.Silence);
        Assert.EndsWith("as the test wants", (await partition.PutUntilScriptEndsAsync()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_redirect_is_not_blamed_for_a_leader_that_does_not_respond()
    {
        await using var partition = new ScriptedPartition(null, Answer.Redirect, Answer.Silence);
        Assert.DoesNotContain("another node leads", (await partition.PutUntilScriptEndsAsync()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Overloaded_is_reported_immediately_or_retried()
    {
        await using var node = new ScriptedPartition(null, Answer.Overloaded);
        Assert.Equal((ErrorCode.Overloaded, OutcomeKind.NotExecuted), ((await node.PutAsync()).Failure!.Code, OutcomeKind.NotExecuted));

        await using var client = new ScriptedPartition(
            new CallOptions { RequestTimeout = Patience, AttemptTimeout = Patience, WaitsForRoom = true },
            Answer.Overloaded);
        Assert.Equal((1ul, null), await client.PutAsync());
    }

    [Fact]
    public async Task Calls_beyond_the_in_flight_limit_are_rejected_immediately()
    {
        await using var partition = new ScriptedPartition(new CallOptions { MaxInFlight = 1, RequestTimeout = Patience }) { Leader = null };
        using var stop = new CancellationTokenSource();
        var first = partition.PutAsync(stop.Token);
        await partition.AskedInVain.Task.WaitAsync(Patience);

        Assert.Equal(ErrorCode.Overloaded, (await partition.PutAsync()).Failure!.Code);
        await stop.CancelAsync();
        Assert.Equal(OutcomeKind.NotExecuted, (await first.WaitAsync(Patience)).Failure!.Outcome);
    }

    /// <summary>The retry delays are longer than the test, so only a leader notification can end them.</summary>
    [Fact]
    public async Task A_call_that_waits_for_a_leader_resumes_as_soon_as_one_is_known()
    {
        var hour = TimeSpan.FromHours(1);
        await using var partition = new ScriptedPartition(
            new CallOptions { MinRetryPause = hour, MaxRetryPause = hour, RequestTimeout = hour, AttemptTimeout = hour });
        var leader = partition.Leader;
        partition.Leader = null;

        var put = partition.PutAsync();
        await partition.AskedInVain.Task.WaitAsync(Patience);
        partition.Leader = leader;
        partition.LeaderHeard.SetResult();

        Assert.Equal((1ul, null), await put.WaitAsync(Patience));
    }
}
