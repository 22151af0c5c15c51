using System.Text;
using System.Threading.Channels;
using ActorCluster.Calls;
using ActorCluster.Protocol;

namespace ActorCluster.Client.Tests;

/// <summary>Tests the client's key operations against an in-process node.</summary>
public sealed class KeysTests(KeysTests.OneNode node) : IClassFixture<KeysTests.OneNode>
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    readonly KvClient _kv = node.Client.Kv;

    [Fact]
    public async Task Sixteen_clients_that_compare_and_set_or_add_lose_nothing()
    {
        await Parallel.ForAsync(0, 16, async (_, ct) =>
        {
            for (var i = 0; i < 5; i++)
            {
                await _kv.AddAsync("sum", 2, ct);
                ReadOnlyMemory<byte>? before;
                do before = (await _kv.GetAsync("cas", ct))?.Bytes;
                while (!await _kv.CompareAndSetAsync(
                    "cas", before, Bytes($"{(before is { } text ? int.Parse(Encoding.UTF8.GetString(text.Span), null) : 0) + 1}"), ct));
            }
        });
        Assert.Equal((160, "80"), (await _kv.AddAsync("sum", 0), Text((await _kv.GetAsync("cas"))!.Bytes)));
    }

    [Fact]
    public async Task A_failed_precondition_is_distinguished_from_a_successful_write()
    {
        var version = await _kv.WriteAsync(
            new("if", Bytes("1")) { If = KeyCondition.Absent, Ttl = TimeSpan.FromHours(1), ContentType = "text/plain" });
        var refused = await Assert.ThrowsAsync<NotExecutedException>(() => _kv.WriteAsync(new("if", Bytes("2")) { If = KeyCondition.Absent }));
        Assert.Equal(ErrorCode.PreconditionFailed, refused.Code);
        var value = (await _kv.GetAsync("if"))!;
        Assert.Equal((version, "text/plain"), (value.Version, value.ContentType));
        Assert.InRange(value.TimeLeft!.Value, TimeSpan.FromMinutes(50), TimeSpan.FromHours(1));
        Assert.True(await _kv.ExtendAsync("if", null));
        Assert.Null((await _kv.GetAsync("if"))!.TimeLeft);
        Assert.False(await _kv.DeleteIfAsync("if", KeyCondition.HasVersion(version + 1)));
        Assert.True(await _kv.DeleteIfAsync("if", KeyCondition.HasVersion(version)));
        Assert.False(await _kv.ExtendAsync("if", null));
        Assert.Equal(ErrorCode.NotANumber, (await Assert.ThrowsAsync<NotExecutedException>(async () =>
        {
            await _kv.PutAsync("text", Bytes("text"));
            await _kv.AddAsync("text");
        })).Code);
    }

    [Fact]
    public async Task All_keys_are_scanned_in_order_over_all_partitions()
    {
        var keys = Enumerable.Range(0, 300).Select(i => $"scan/{i * 7919 % 300:d3}").ToArray();
        await Parallel.ForEachAsync(keys, async (key, ct) => await _kv.PutAsync(key, Bytes(key), ct));
        Array.Sort(keys, StringComparer.Ordinal);

        Assert.Equal(keys, await _kv.ScanAsync(new() { Prefix = "scan/", Limit = 40 }).Select(i => Text(i.Value)).ToArrayAsync());
        Assert.Equal(
            keys[100..200].Reverse(),
            await _kv.ScanAsync(new() { From = keys[100], To = keys[200], Backwards = true, KeysOnly = true, Limit = 7 }).Select(i => i.Key)
                .ToArrayAsync());
        Assert.Equal(ErrorCode.InvalidArgument, (await Assert.ThrowsAsync<NotExecutedException>(() => _kv.ListAsync(new() { Limit = 0 }))).Code);
    }

    [Fact]
    public async Task A_watch_reports_each_change_once_and_resumes_at_its_position()
    {
        var begin = (await _kv.ListAsync(new() { Prefix = "watch/" })).Position;
        var writing = Parallel.ForAsync(0, 10, async (i, ct) =>
        {
            for (var n = 0; n < 10; n++) await _kv.PutAsync($"watch/{i}", Bytes($"{n}"), ct);
        });

        var seen = new Dictionary<string, int>();
        for (var position = begin; seen.Values.Sum() < 100;)
        {
            var (watch, left) = (_kv.Watch("watch/", position), 17);
            await foreach (var change in watch.WithCancellation(Soon))
            {
                Assert.Equal($"{seen.GetValueOrDefault(change.Key)}", Text(change.Value)); // in order, none twice
                seen[change.Key] = seen.GetValueOrDefault(change.Key) + 1;
                if (--left == 0 || seen.Values.Sum() == 100) break;
            }

            position = watch.Position;
        }

        await writing;
        for (var i = 0; i < OneNode.History * 4; i++) await _kv.PutAsync($"other/{i}", default);
        var late = await Assert.ThrowsAsync<PositionTooOldException>(
            async () => await _kv.Watch("watch/", begin).GetAsyncEnumerator(Soon).MoveNextAsync());
        var next = _kv.WatchKey("watch/1", late.Newest).GetAsyncEnumerator(Soon);
        await _kv.DeleteAsync("watch/1");
        Assert.True(await next.MoveNextAsync());
        Assert.Equal(KeyEventKind.Deleted, next.Current.Kind);
        await next.DisposeAsync();
    }

    [Fact]
    public async Task A_lock_has_one_holder_and_its_token_rises()
    {
        var (holders, tokens) = (0, new List<ulong>());
        await Parallel.ForAsync(0, 8, async (_, ct) =>
        {
            await using var held = await _kv.LockAsync("lock", TimeSpan.FromSeconds(30), "test", ct);
            Assert.Equal(1, Interlocked.Increment(ref holders));
            tokens.Add(held.Token);
            await _kv.AddAsync("work", 1, ct);
            Assert.Equal(0, Interlocked.Decrement(ref holders));
        });
        Assert.Equal(8, tokens.Count);
        Assert.Equal(tokens.Order(), tokens);
        Assert.Null(await _kv.GetAsync("lock"));
    }

    [Fact]
    public async Task A_lock_expires_without_its_holder_and_signals_when_it_is_lost()
    {
        await _kv.WriteAsync(new("dead", Bytes("a process that lives")) { If = KeyCondition.Absent, Ttl = TimeSpan.FromHours(1) });
        Assert.Null(await _kv.TryLockAsync("dead", TimeSpan.FromSeconds(1), wait: TimeSpan.Zero));
        await _kv.WriteAsync(new("dead", Bytes("a process that died")) { Ttl = TimeSpan.FromMilliseconds(100) });
        await using var held = await _kv.LockAsync("dead", TimeSpan.FromSeconds(1), ct: Soon);
        await _kv.DeleteAsync("dead");
        await IsCancelledAsync(held.Lost);
    }

    [Fact]
    public async Task A_lock_with_a_ttl_beyond_the_timer_limit_is_held_renewed_and_released()
    {
        var time = new HastyTime(TimeSpan.FromDays(10));
        await using var holder = await ActorClusterClient.ConnectAsync([node.Address], new() { Time = time });
        await using (var held = await holder.Kv.LockAsync("long", TimeSpan.FromDays(3650), ct: Soon))
        {
            await time.Pauses.Reader.ReadAsync(Soon);
            await time.Pauses.Reader.ReadAsync(Soon); // one renewal has completed
            Assert.False(held.Lost.IsCancellationRequested);
            Assert.True((await _kv.GetAsync("long"))!.TimeLeft > TimeSpan.FromDays(3649));
        }

        Assert.Null(await _kv.GetAsync("long"));
        Assert.Equal(
            ErrorCode.InvalidArgument,
            (await Assert.ThrowsAsync<NotExecutedException>(() => _kv.Leases.HoldAsync(TimeSpan.FromDays(50), ct: Soon))).Code);
    }

    [Fact]
    public async Task A_held_lease_is_renewed_and_signals_its_revocation()
    {
        var (ttl, time) = (TimeSpan.FromHours(3), new HastyTime(TimeSpan.FromHours(1)));
        await using var holder = await ActorClusterClient.ConnectAsync([node.Address], new() { Time = time });
        await using var lease = await holder.Kv.Leases.HoldAsync(ttl, ct: Soon);
        await time.Pauses.Reader.ReadAsync(Soon);
        await time.Pauses.Reader.ReadAsync(Soon); // one keep-alive has completed
        Assert.False(lease.Lost.IsCancellationRequested);

        Assert.True(await _kv.Leases.RevokeAsync(lease.Id));
        await IsCancelledAsync(lease.Lost);
    }

    static async Task IsCancelledAsync(CancellationToken token)
    {
        var cancelled = new TaskCompletionSource();
        await using (token.Register(cancelled.SetResult)) await cancelled.Task.WaitAsync(Patience, CancellationToken.None);
    }

    /// <summary>A clock that completes delays of one length immediately and reports them.</summary>
    sealed class HastyTime(TimeSpan pause) : TimeProvider
    {
        public Channel<bool> Pauses { get; } = Channel.CreateBounded<bool>(2);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == pause) Pauses.Writer.TryWrite(true);
            return System.CreateTimer(callback, state, dueTime == pause ? TimeSpan.FromMilliseconds(1) : dueTime, period);
        }
    }

    static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    static string Text(ReadOnlyMemory<byte> value) => Encoding.UTF8.GetString(value.Span);

    public sealed class OneNode() : SharedCluster(new ClusterBuilder().InMemory().DefaultShutdown().Connected(new())
        .Options(options => options.Keyspace = options.Keyspace with { MaxHistoryChanges = History }))
    {
        public const int History = 200;
    }
}
