using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Reentrancy;

/// <summary>Tests what a reentrant method commits, what a failure undoes, and what a retry does.</summary>
public sealed class SegmentTests : ScriptTest
{
    [Fact]
    public void Other_calls_run_during_an_await_and_each_segment_commits()
    {
        var (slow, fast) = (Interleaved(TwoLines("slow", 200)), Interleaved(TwoLines("fast")));
        Assert.Equal(3, Append("plain").Result);
        Assert.Equal(["slow1", "fast1", "plain"], Lines);
        Assert.Equal((4, 5), (fast.Result, slow.Result));
    }

    [Fact]
    public void A_method_without_the_attribute_stays_atomic()
    {
        var first = Interleaved(TwoLines("a"));
        Exclusive(TwoLines("x", 300));
        var second = Interleaved(TwoLines("b"));
        Assert.Equal(6, second.Result);
        Assert.True(first.IsCompleted);
        Assert.Equal(["a1", "x1", "x2"], Lines[..3]);
    }

    [Theory]
    [InlineData(true, OutcomeKind.Unknown)]
    [InlineData(false, OutcomeKind.NotExecuted)]
    public void An_exception_undoes_only_its_segment(bool writesFirst, OutcomeKind outcome)
    {
        var call = Interleaved(async grain =>
        {
            if (writesFirst) grain.Write("kept");
            await grain.Delay(10);
            grain.Write("undone");
            grain.Tell(to => to.Scripted("b").Append("undone"));
            throw new InvalidOperationException("declined");
        });
        Fails(call, ErrorCode.GrainFailed, outcome, "declined");
        Assert.Equal(writesFirst ? ["kept"] : [], Lines);
        Assert.Empty(Test.Sent);
    }

    [Fact]
    public void The_requests_of_a_segment_that_cannot_commit_are_not_sent()
    {
        var call = Interleaved(async grain =>
        {
            grain.Write(new string('x', Limits.MaxValueBytes));
            await grain.Other("b").Append("leaked");
        });
        Assert.Equal(ErrorCode.ValueTooLarge, Assert.ThrowsAny<RequestFailedException>(() => call.Result).Error);
        Assert.Equal(1, Append("first", "b").Result);
    }

    [Fact]
    public void A_call_that_has_committed_is_interrupted_by_a_failover_and_one_that_has_not_runs_again()
    {
        var committed = Interleaved(TwoLines("a"));
        var untouched = Interleaved(async grain =>
        {
            await grain.Delay(100);
            grain.Write("b");
        });
        Test.Restart();
        Fails(committed, ErrorCode.Interrupted, OutcomeKind.Unknown);
        Assert.Equal(2, untouched.Result);
        Assert.Equal(["a1", "b"], Lines);
    }

    [Fact]
    public void A_canceled_call_that_continues_does_not_fail_the_calls_in_its_batch()
    {
        using var cancellation = new CancellationTokenSource();
        var script = Scripts.Add(TwoLines("canceled"));
        var canceled = Test.Start(() => Test.Scripted("a").Cancelable(script, cancellation.Token));
        Test.Start(() =>
        {
            cancellation.Cancel();
            return Task.CompletedTask;
        });
        Fails(canceled, ErrorCode.DeadlineExceeded, OutcomeKind.Unknown);
        Assert.InRange(Interleaved(TwoLines("other")).Result, 3, 4);

        // Both calls resume at the same time, so the last segment of the canceled one may commit after the response of the other.
        Advance(1);
        Assert.Equal(["canceled1", "canceled2", "other1", "other2"], Lines.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void An_overdue_call_ends_alone_and_can_change_nothing_afterward()
    {
        var (isSignaled, hasUnwound) = (false, false);
        Interleaved(async grain =>
        {
            var lines = grain.Notes.Lines;
            await grain.Delay(60_000);
            isSignaled = Turn.Current!.Deadline.IsCancellationRequested;
            lines.Add("late");
            Assert.Throws<OperationCanceledException>(() => grain.Notes);
            await Assert.ThrowsAnyAsync<RequestFailedException>(() => grain.Other("b").Append("late"));
            hasUnwound = true;
        });
        // Overlapping calls keep the state pinned.
        for (var i = 0; i < 31; i++)
        {
            Interleaved(TwoLines("other", 3_000));
            Advance(2_000);
        }

        Advance(2_000);
        Assert.True(isSignaled && hasUnwound);
        Assert.DoesNotContain("late", Lines);
        Assert.Equal(62, Lines.Count);
    }

    [Fact]
    public void The_calls_in_progress_are_limited()
    {
        var calls = Enumerable.Range(0, MaxWaiting).Select(i => Interleaved(TwoLines($"{i}."))).ToList();
        Interleaved(TwoLines("surplus"));
        Assert.Equal(MaxWaiting, Lines.Count);
        Advance(100);
        Assert.All(calls, call => Assert.True(call.IsCompleted && call.Result > MaxWaiting));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Sent_messages_and_reminders_stay_atomic_so_a_failover_repeats_them_whole(bool isReminder)
    {
        var script = Scripts.Add(TwoLines("m"));
        Interleaved(async grain =>
        {
            if (isReminder) grain.RemindNow(script);
            else grain.Tell(to => to.Scripted("a").Interleaved(script));
            await Task.Yield();
        });
        using var failover = Test.Time.CreateTimer(_ => Test.Restart(), null, TimeSpan.FromMilliseconds(50), Timeout.InfiniteTimeSpan);
        Test.Deliver();
        Advance(5_000);
        Assert.Equal(["m1", "m2"], Lines);
    }

    [Fact]
    public void A_timer_interleaves()
    {
        Interleaved(async grain =>
        {
            grain.TickNow(Scripts.Add(TwoLines("tick")));
            await grain.Delay(50);
            grain.Write("call");
        });
        Advance(200);
        Assert.Equal(["tick1", "call", "tick2"], Lines);
    }

    [Fact]
    public void A_transaction_block_cannot_hold_the_grain_that_runs_it() => Fails(
        Interleaved(grain => grain.Caller.RunTransactionAsync(async () => await grain.Other("a").Append("t"))),
        ErrorCode.GrainFailed,
        OutcomeKind.NotExecuted,
        "with [Transaction]");

    [Fact]
    public void A_reentrant_method_can_call_a_transactional_method_of_its_own_grain()
    {
        var call = Interleaved(async grain =>
        {
            var lines = grain.Notes.Lines;
            await grain.Other("a").Transactional(Scripts.Add(TwoLines("t")));
            lines.Add("after");
        });
        Assert.Equal(3, call.Result);
        Assert.Equal(["t1", "t2", "after"], Lines);
    }

    [Fact]
    public void The_state_is_deleted_when_the_method_returns()
    {
        var other = Interleaved(TwoLines("other", 500));
        var deleting = Interleaved(async grain =>
        {
            grain.Delete();
            await grain.Delay(10);
        });
        Assert.Equal(1, deleting.Result);
        Fails(other, ErrorCode.Interrupted, OutcomeKind.Unknown);
        Assert.Empty(Lines);
    }

    [Fact]
    public void Code_outside_the_context_cannot_use_the_state() => Fails(
        Interleaved(async grain =>
        {
            await grain.Delay(10).ConfigureAwait(false);
            grain.Write("racing");
        }),
        ErrorCode.GrainFailed,
        OutcomeKind.NotExecuted,
        "ConfigureAwait(false)");

    [Fact]
    public void An_unrelated_async_void_method_does_not_hide_that_mistake() => AsyncVoid.Run(Code_outside_the_context_cannot_use_the_state);
}
