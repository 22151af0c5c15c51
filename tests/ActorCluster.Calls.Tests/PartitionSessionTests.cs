using System.Collections.Concurrent;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Calls.Tests;

public class PartitionSessionTests
{
    static readonly SessionTarget Key = new("", "k");

    [Fact]
    public void A_window_keeps_the_lowest_pending_and_its_bound()
    {
        var session = new SessionWindow(7, window: 4);
        for (var i = 1ul; i <= 4; i++)
        {
            Assert.True(session.TryBegin(out var sequence));
            Assert.Equal(i, sequence);
        }

        Assert.False(session.TryBegin(out _));
        session.End(2);
        session.End(4);
        Assert.Equal(1ul, session.LowestPending);
        Assert.False(session.TryBegin(out _));
        session.End(1);
        Assert.Equal(3ul, session.LowestPending);
        Assert.True(session.TryBegin(out var fifth));
        Assert.Equal(new SessionRef { SessionId = 7, Sequence = 5, LowestPending = 3 }, session.Reference(fifth));
        Assert.Throws<InvalidOperationException>(() => session.End(4));
    }

    [Fact]
    public async Task One_slow_request_does_not_block_the_later_ones()
    {
        ulong opened = 0;
        var session = new PartitionSession(window: 8, _ => Task.FromResult<(ulong, Failure?)>((++opened, null)));
        var slow = await BeginAsync(session);
        for (var i = 0; i < 100; i++)
        {
            var next = BeginAsync(session);
            Assert.True(next.IsCompleted);
            session.End(await next);
        }

        Assert.Equal(2ul, opened);
        Assert.Equal(slow.Sequence, slow.Session.LowestPending);
    }

    [Fact]
    public async Task A_full_window_makes_requests_wait_for_the_oldest()
    {
        var session = Opened(window: 2);
        var first = await BeginAsync(session);
        var second = await BeginAsync(session);
        var third = BeginAsync(session);

        session.End(second); // not the oldest, so the window is still full
        Assert.False(third.IsCompleted);
        session.End(first);
        Assert.Equal(3UL, (await third).Sequence);
    }

    [Fact]
    public async Task A_canceled_waiter_does_not_consume_the_slot_of_another()
    {
        var session = Opened(window: 1);
        var first = await BeginAsync(session);
        using var impatient = new CancellationTokenSource();
        var gaveUp = session.BeginAsync(Key, impatient.Token).AsTask();
        var waits = BeginAsync(session);
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => gaveUp);

        session.End(first);
        Assert.Equal(2UL, (await waits).Sequence);
    }

    [Fact]
    public async Task Concurrent_requests_open_one_session()
    {
        var opened = 0;
        var session = new PartitionSession(1000, _ => Task.FromResult<(ulong, Failure?)>(((ulong)Interlocked.Increment(ref opened), null)));
        await Parallel.ForAsync(0, 1000, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (_, ct) => await session.BeginAsync(Key, ct));
        Assert.Equal(1, opened);
    }

    [Fact]
    public async Task Concurrent_requests_stay_in_their_window_and_get_each_sequence_number_once()
    {
        const int Window = 16;
        var opened = 0;
        var session = new PartitionSession(Window, _ => Task.FromResult<(ulong, Failure?)>(((ulong)Interlocked.Increment(ref opened), null)));
        var tickets = new SessionTicket[5000];
        await Parallel.ForAsync(0, tickets.Length, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (i, ct) =>
        {
            var ticket = tickets[i] = (await session.BeginAsync(Key, ct)).Ticket;
            Assert.InRange(ticket.Sequence - session.Reference(ticket).LowestPending, 0UL, Window - 1UL);
            await Task.Yield();
            session.End(ticket);
        });

        foreach (var numbers in tickets.GroupBy(ticket => ticket.Session, ticket => (int)ticket.Sequence))
            Assert.Equal(Enumerable.Range(1, numbers.Count()), numbers.Order());
    }

    [Fact]
    public async Task A_session_that_cannot_be_opened_is_tried_again_by_the_next_request()
    {
        var failures = new Queue<Failure?>([Failures.NotExecuted(ErrorCode.NoQuorum, "no leader"), null]);
        var session = new PartitionSession(4, _ => Task.FromResult((7ul, failures.Dequeue())));

        Assert.Equal(ErrorCode.NoQuorum, (await session.BeginAsync(Key, CancellationToken.None)).Failure?.Code);
        Assert.Equal(7ul, (await BeginAsync(session)).Session.SessionId);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public async Task Busy_grains_keep_the_whole_window_and_leave_the_reserve_to_others(int busy)
    {
        const int Window = 1024;
        ulong opened = 0;
        var session = new PartitionSession(Window, _ => Task.FromResult<(ulong, Failure?)>((++opened, null)));
        var calls = Enumerable.Range(0, busy * 1500).Select(i => BeginAsync(session, $"busy{i / 1500}")).ToList();
        Assert.All(calls.Take(Window), call => Assert.True(call.IsCompleted));
        Assert.InRange(calls.Count(call => call.IsCompleted), Window, Window + (Window / 4) - 1);

        for (var i = 0; i < 5 * Window; i++)
        {
            var idle = BeginAsync(session, "idle");
            Assert.True(idle.IsCompleted);
            session.End(await idle);
        }

        Assert.InRange(opened, 2UL, 3UL);
    }

    [Fact]
    public void Requests_to_many_targets_stay_within_the_window()
    {
        var session = Opened(window: 64);
        Assert.Equal(64, Enumerable.Range(0, 200).Select(i => BeginAsync(session, $"g{i}")).Count(call => call.IsCompleted));
    }

    [Fact]
    public async Task Waiting_requests_of_a_grain_keep_their_order_and_grains_take_turns()
    {
        var session = Opened(window: 1);
        var held = await BeginAsync(session, "a");
        var waiting = "aaabb".Select(grain => BeginAsync(session, $"{grain}")).ToList();
        foreach (var next in new[] { 0, 3, 1, 4, 2 })
        {
            session.End(held);
            held = await waiting[next].WaitAsync(WaitTimeout);
        }
    }

    [Fact]
    public async Task The_first_requests_resume_in_the_order_in_which_they_were_made()
    {
        var opening = new TaskCompletionSource<(ulong, Failure?)>();
        var session = new PartitionSession(64, _ => opening.Task);
        var resumed = new ConcurrentQueue<int>();
        var calls = Enumerable.Range(0, 30).Select(NoteAsync).ToList();

        await Task.Run(() => opening.SetResult((1, null)));

        await Task.WhenAll(calls);
        Assert.Equal(Enumerable.Range(0, 30), resumed);

        async Task NoteAsync(int i)
        {
            await session.BeginAsync(new SessionTarget("kind", $"g{i / 10}"), CancellationToken.None).ConfigureAwait(false);
            resumed.Enqueue(i);
        }
    }

    [Fact]
    public async Task A_request_waits_for_the_main_session_if_the_partition_rejects_a_reserve()
    {
        var failures = new Queue<Failure?>([null, Failures.NotExecuted(ErrorCode.Overloaded, "too many sessions")]);
        var session = new PartitionSession(2, _ => Task.FromResult((7ul, failures.Dequeue())));
        var (first, _) = (await BeginAsync(session, "busy"), await BeginAsync(session, "busy"));
        var idle = BeginAsync(session, "idle");
        Assert.False(idle.IsCompleted);

        session.End(first);

        Assert.Same(first.Session, (await idle.WaitAsync(WaitTimeout)).Session);
    }

    [Fact]
    public async Task Contended_requests_get_each_sequence_number_once_through_cancellations_and_expiries()
    {
        const int Window = 32;
        var opened = 0;
        var session = new PartitionSession(Window, async _ =>
        {
            await Task.Yield();
            return ((ulong)Interlocked.Increment(ref opened), null);
        });
        var tickets = await Task.WhenAll(Enumerable.Range(0, 10_000).Select(i => Task.Run(() => UseAsync(i)))).WaitAsync(WaitTimeout);

        foreach (var numbers in tickets.Where(ticket => ticket.Session is not null).GroupBy(ticket => ticket.Session, ticket => (int)ticket.Sequence))
            Assert.Equal(Enumerable.Range(1, numbers.Count()), numbers.Order());
        Assert.Equal(0, session.Backlog);

        async Task<SessionTicket> UseAsync(int i)
        {
            using var cancellation = new CancellationTokenSource();
            var begin = session.BeginAsync(new SessionTarget("kind", i % 4 == 0 ? $"idle{i % 97}" : "busy"), cancellation.Token).AsTask();
            if (i % 7 == 0) await cancellation.CancelAsync();
            if (await Record.ExceptionAsync(() => begin) is OperationCanceledException) return default;
            var (ticket, _) = await begin;
            Assert.InRange(ticket.Sequence - session.Reference(ticket).LowestPending, 0UL, Window - 1UL);
            await Task.Yield();
            if (i % 500 == 0) session.Expired(ticket.Session);
            session.End(ticket);
            return ticket;
        }
    }

    static PartitionSession Opened(int window) => new(window, _ => Task.FromResult<(ulong, Failure?)>((1, null)));

    static async Task<SessionTicket> BeginAsync(PartitionSession session, string key = "k")
    {
        var (ticket, failure) = await session.BeginAsync(Key with { Key = key }, CancellationToken.None);
        Assert.Null(failure);
        return ticket;
    }
}
