using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Calls.Tests;

public class PartitionSessionTests
{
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
        var gaveUp = session.BeginAsync("k", impatient.Token).AsTask();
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
        await Parallel.ForAsync(0, 1000, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (_, ct) => await session.BeginAsync("k", ct));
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
            var ticket = tickets[i] = (await session.BeginAsync("k", ct)).Ticket;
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

        Assert.Equal(ErrorCode.NoQuorum, (await session.BeginAsync("k", CancellationToken.None)).Failure?.Code);
        Assert.Equal(7ul, (await BeginAsync(session)).Session.SessionId);
    }

    static PartitionSession Opened(int window) => new(window, _ => Task.FromResult<(ulong, Failure?)>((1, null)));

    static async Task<SessionTicket> BeginAsync(PartitionSession session)
    {
        var (ticket, failure) = await session.BeginAsync("k", CancellationToken.None);
        Assert.Null(failure);
        return ticket;
    }
}
