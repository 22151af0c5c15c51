using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorCluster.Grains.Actors;

namespace ActorCluster.Grains.Tests;

public interface IBasket : IGrain
{
    const int Seconds = 25;

    Task Plain(int script);

    [GrainTimeout(Seconds)]
    Task Hurried(int script);

    [Reentrant]
    Task Interleaved(int script);

    [GroupCommit]
    Task Batched(int script);

    [Transaction]
    Task Transactional(int script);

    IAsyncEnumerable<int> Streaming(int script);

    IAsyncEnumerable<int> Watch(CancellationToken ct = default);

    [ReadOnly]
    Task<int> Price();

    [ReadOnly]
    Task<int> Stored();
}

/// <summary>Tests the tasks that a grain starts, in its scheduler and with the opt-out.</summary>
public sealed class GrainSchedulerTests
{
    const int Items = 200;

    readonly List<Func<Basket, Task>> _scripts = [];

    [Theory]
    [InlineData("plain")]
    [InlineData("interleaved")]
    [InlineData("batched")]
    [InlineData("transactional")]
    [InlineData("stream")]
    [InlineData("block")]
    [InlineData("timer")]
    [InlineData("filtered")]
    public async Task Continuations_run_one_at_a_time_and_all_their_changes_commit(string mode)
    {
        await using var cluster = await StartAsync();
        var basket = BasketOf(cluster, mode == "filtered" ? "filtered" : "scheduled");
        var ticked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var script = Script(CollectAsync);
        await (mode switch
        {
            "interleaved" => basket.Interleaved(script),
            "batched" => basket.Batched(script),
            "transactional" => basket.Transactional(script),
            "stream" => basket.Streaming(script).ToListAsync().AsTask(),
            "block" => basket.Plain(Script(grain => grain.Grains.RunTransactionAsync(() => CollectAsync(grain)))),
            "timer" => TickAsync(),
            _ => basket.Plain(script),
        });

        Assert.Equal(Items, await basket.Stored());

        async Task TickAsync()
        {
            await basket.Plain(Script(grain => grain.StartTick(async () =>
            {
                await CollectAsync(grain);
                ticked.SetResult();
            })));
            await ticked.Task.WaitAsync(TestCluster.Soon());
            await basket.Plain(Script(_ => Task.CompletedTask));
        }

        static async Task CollectAsync(Basket grain)
        {
            // The runtime resumes a method inline after an awaited helper, which would hide the scheduler.
            await HelperAsync();
            Assert.NotSame(TaskScheduler.Default, TaskScheduler.Current);
            await Task.WhenAll(Enumerable.Range(0, Items).Select(id =>
                grain.Item(id % 8).Price().ContinueWith(price => grain.State.All = [.. grain.State.All, price.Result])));
        }

        static async Task HelperAsync() => await Task.Delay(1);
    }

    [Theory]
    [InlineData("scheduled")]
    [InlineData("exempt")]
    public async Task Code_can_block_on_what_does_not_need_its_thread(string kind)
    {
        await using var cluster = await StartAsync();
        await BasketOf(cluster, kind).Plain(Script(async grain =>
        {
            grain.State.All = [Task.Factory.StartNew(() => 1).Result];
            Assert.Equal(2, Task.Run(() => 2).Result);
            Assert.Equal(7, grain.Item(1).Price().Result);
            Assert.Equal(3, LibraryAsync().Result);

            using var items = new BlockingCollection<int>();
            var consumer = Task.Factory.StartNew(() => (items.Take(), Thread.CurrentThread.IsThreadPoolThread), TaskCreationOptions.LongRunning);
            await Task.Delay(1);
            items.Add(5);
            Assert.Equal((5, false), await consumer);
        }));

        Assert.Equal(1, await BasketOf(cluster, kind).Stored());

        static async Task<int> LibraryAsync()
        {
            await Task.Delay(1).ConfigureAwait(false);
            return 3;
        }
    }

    [Fact]
    public async Task A_task_does_not_run_in_the_middle_of_a_statement_that_blocks()
    {
        await using var cluster = await StartAsync();
        await BasketOf(cluster, "scheduled").Plain(Script(async grain =>
        {
            var ten = Task.Factory.StartNew(() => grain.State.All = [.. grain.State.All, .. new int[10]]);
            grain.State.All = [.. grain.State.All, SlowRead()];
            await ten;
        }));

        Assert.Equal(11, await BasketOf(cluster, "scheduled").Stored());

        static int SlowRead()
        {
            using var response = new ManualResetEvent(false);
            return response.WaitOne(300) ? 0 : 1;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_that_blocks_on_its_own_code_fails_with_the_remedy(bool isAsyncMethod)
    {
        var time = new SkippingTime();
        await using var cluster = await StartAsync(time);
        var basket = BasketOf(cluster, "scheduled");

#pragma warning disable // This is a mistake that the compiler reports too.
        var failure = await Assert.ThrowsAsync<GrainCallException>(() => basket.Hurried(Script(grain =>
        {
            time.Skip(TimeSpan.FromSeconds(IBasket.Seconds - 0.5));
            grain.State.All = [(isAsyncMethod ? OwnAsync() : OnceBlockedAsync(Thread.CurrentThread).ContinueWith(_ => 1)).Result];
            return Task.CompletedTask;
        })));
#pragma warning restore

        Assert.Matches("Use await instead of .*Task.Run", failure.Message);
        Assert.Equal(0, await basket.Stored());

        static async Task<int> OwnAsync()
        {
            await Task.Yield();
            return 1;
        }

        // A continuation that is ready before the wait begins runs inline, and blocks nothing.
        static Task OnceBlockedAsync(Thread thread) =>
            Task.Run(() => SpinWait.SpinUntil(() => thread.ThreadState.HasFlag(System.Threading.ThreadState.WaitSleepJoin)));
    }

    [Fact]
    public async Task Without_the_scheduler_a_task_runs_in_parallel_with_its_handler()
    {
        await using var cluster = await StartAsync();
        await BasketOf(cluster, "exempt").Plain(Script(async _ =>
        {
            Assert.Same(TaskScheduler.Default, TaskScheduler.Current);
            using var items = new BlockingCollection<int>();
            var consumer = Task.Factory.StartNew(items.Take);
            await Task.Delay(1);
            items.Add(5);
            Assert.Equal(5, await consumer);
        }));
    }

    [Fact]
    public async Task Background_work_and_Task_Run_keep_the_default_scheduler()
    {
        await using var cluster = await StartAsync();
        var inBackground = new TaskCompletionSource<TaskScheduler>(TaskCreationOptions.RunContinuationsAsynchronously);
        await BasketOf(cluster, "scheduled").Plain(Script(async grain =>
        {
            Assert.Same(TaskScheduler.Default, await Task.Run(() => TaskScheduler.Current));
            grain.StartWork(() => inBackground.SetResult(TaskScheduler.Current));
        }));

        Assert.Same(TaskScheduler.Default, await inBackground.Task.WaitAsync(TestCluster.Soon()));
    }

    [Fact]
    public async Task A_reentrant_helper_that_throws_still_discards_the_changes_of_its_segment()
    {
        await using var cluster = await StartAsync();
        var basket = BasketOf(cluster, "scheduled");

        await Assert.ThrowsAsync<GrainCallException>(() => basket.Interleaved(Script(async grain => await ThrowAsync(grain))));

        Assert.Equal(0, await basket.Stored());

        static async Task ThrowAsync(Basket grain)
        {
            await Task.Delay(1);
            grain.State.All = [1];
            throw new InvalidOperationException("The basket is closed.");
        }
    }

    [Fact]
    public async Task The_cleanup_of_a_canceled_iterator_commits()
    {
        await using var cluster = await StartAsync();
        var basket = BasketOf(cluster, "scheduled");
        using var cancellation = new CancellationTokenSource();
        await using var items = basket.Watch(cancellation.Token).GetAsyncEnumerator();
        await items.MoveNextAsync();
        var next = items.MoveNextAsync().AsTask();
        await basket.Plain(Script(_ => Task.CompletedTask));

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next);
        var deadline = TestCluster.Soon();
        while (await basket.Stored() == 0) await Task.Delay(10, deadline);
    }

    static IBasket BasketOf(TestCluster cluster, string kind) => cluster.Nodes[0].Runtime.Grains.GetGrain<IBasket>("a", kind);

    int Script(Func<Basket, Task> body)
    {
        _scripts.Add(body);
        return _scripts.Count - 1;
    }

    Task<TestCluster> StartAsync(TimeProvider? time = null) => TestCluster.StartAsync(1, 1, 1, time: time, kinds: () => new GrainKinds()
        .Add("scheduled", () => new Basket(_scripts))
        .Add("filtered", () => new FilteredBasket(_scripts))
        .Add("exempt", () => new ExemptBasket(_scripts)));

    /// <summary>Brings a deadline near without the timers, so that the error never races with the caller's timeout.</summary>
    sealed class SkippingTime : TimeProvider
    {
        long _skipped;

        public void Skip(TimeSpan time) => Interlocked.Add(ref _skipped, (long)(time.TotalSeconds * TimestampFrequency));

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _skipped);
    }

    sealed class Prices
    {
        public int[] All { get; set; } = [];
    }

    class Basket(List<Func<Basket, Task>> scripts) : Grain<Prices>, IBasket
    {
        public new Prices State => base.State;

        public new GrainClient Grains => base.Grains;

        public IBasket Item(int id) => Grains.GetGrain<IBasket>($"item-{id}", "scheduled");

        public Task StartTick(Func<Task> tick) => Task.FromResult(StartTimer(TimeSpan.Zero, Timeout.InfiniteTimeSpan, tick));

        public void StartWork(Action work) => RunInBackground(_ =>
        {
            work();
            return Task.CompletedTask;
        });

        public Task Plain(int script) => scripts[script](this);

        public Task Hurried(int script) => scripts[script](this);

        public Task Interleaved(int script) => scripts[script](this);

        public Task Batched(int script) => scripts[script](this);

        public Task Transactional(int script) => scripts[script](this);

        public async IAsyncEnumerable<int> Streaming(int script)
        {
            yield return 0;
            await scripts[script](this);
            yield return 1;
        }

        public async IAsyncEnumerable<int> Watch([EnumeratorCancellation] CancellationToken ct)
        {
            try
            {
                yield return 0;
                await Task.Delay(Timeout.Infinite, ct);
            }
            finally
            {
                State.All = [1];
            }
        }

        public Task<int> Price() => Task.FromResult(7);

        public Task<int> Stored() => Task.FromResult(State.All.Length);
    }

    [UseGrainScheduler(false)]
    sealed class ExemptBasket(List<Func<Basket, Task>> scripts) : Basket(scripts);

    sealed class FilteredBasket(List<Func<Basket, Task>> scripts) : Basket(scripts), IIncomingGrainFilter
    {
        public async Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
        {
            await Task.Delay(1).ConfigureAwait(false);
            await next();
        }
    }
}
