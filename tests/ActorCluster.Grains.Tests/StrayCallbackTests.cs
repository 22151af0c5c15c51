using System.Diagnostics.Metrics;
using System.Threading.Tasks.Dataflow;
using ActorCluster.Grains.Actors;

namespace ActorCluster.Grains.Tests;

public interface ISubscriber : IGrain
{
    Task Run(int script);

    [Reentrant]
    Task RunInterleaved(int script);

    Task Count();

    Task<string> Describe();
}

/// <summary>Callbacks that use a grain outside its turns. An exception that escapes from one would terminate the test's process.</summary>
public sealed class StrayCallbackTests : IDisposable
{
    static readonly Dictionary<string, Action<Subscriber>> Misuses = new()
    {
        ["read"] = grain => Assert.Equal(1, grain.State.Count),
        ["write"] = grain => grain.State.Count++,
        ["send"] = grain => grain.SendToSelf(),
        ["remind"] = grain => grain.SetReminders(),
        ["publish"] = grain => grain.PublishAndSubscribe(),
        ["delete"] = grain => grain.Delete(),
        ["keep"] = grain => grain.Keep(),
        ["background"] = grain => grain.StartWork(),
        ["enqueue"] = grain => grain.Queue.Enqueue(3),
        ["drain"] = grain =>
        {
            while (grain.Queue.Count > 0) grain.Queue.Dequeue();
        },
    };

    readonly List<Func<Subscriber, Task>> _scripts = [];
    readonly LogEntries _log = new();

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData("timer")]
    [InlineData("async-timer")]
    [InlineData("thread")]
    [InlineData("cancellation")]
    [InlineData("async-void-in-task")]
    [InlineData("event")]
    [InlineData("async-event")]
    public async Task A_callback_changes_nothing_and_is_reported_without_ending_the_process(string source)
    {
        var counted = 0L;
        using var listener = Listen(source, count => Interlocked.Add(ref counted, count));
        await using var cluster = await StartAsync(source);
        Assert.Null(WarningOf(cluster));
        foreach (var (name, misuse) in Misuses)
        {
            var subscriber = cluster.Nodes[0].Runtime.Grains.GetGrain<ISubscriber>(name, source);
            var (before, ended) = (Interlocked.Read(ref counted), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            Action trigger = null!;
            await subscriber.Run(Script(grain =>
            {
                grain.State.Count++;
                grain.Queue.Enqueue(1);
                grain.Queue.Enqueue(2);
                trigger = Subscribe(source, () => Run(() => misuse(grain), ended));
                return Task.CompletedTask;
            }));

            // This is the service that raises the event. An exception could stop it, and with it the host.
            trigger();
            await ended.Task.WaitAsync(TestCluster.Soon());
            Assert.Equal("1; 1,2; 0 reminders", await subscriber.Describe());
            Assert.True(Interlocked.Read(ref counted) > before, name);
        }

        await _log.FirstWithAsync($"{source}/send", "outside of a turn", nameof(Subscriber.SendToSelf));
        Assert.Contains($"{source}/drain", WarningOf(cluster), StringComparison.Ordinal);

        static void Run(Action code, TaskCompletionSource ended)
        {
            try
            {
                code();
            }
            finally
            {
                ended.SetResult();
            }
        }
    }

    [Theory]
    [InlineData("read", false)]
    [InlineData("write", true)]
    [InlineData("send", true)]
    [InlineData("enqueue", true)]
    public async Task A_call_that_waits_for_an_event_fails_if_the_handler_of_that_event_loses_a_change(string misuse, bool fails)
    {
        await using var cluster = await StartAsync("waits");
        var subscriber = cluster.Nodes[0].Runtime.Grains.GetGrain<ISubscriber>("a", "waits");
        await subscriber.Count();
        var (subscribed, handled) = (NewSignal<Subscriber>(), NewSignal<bool>());
        var call = subscriber.Run(Script(async grain =>
        {
            grain.State.Count++;
            subscribed.SetResult(grain);
            await handled.Task;
        }));

        Misuses[misuse](await subscribed.Task.WaitAsync(TestCluster.Soon()));
        handled.SetResult(true);

        if (fails) Assert.Contains("outside of a turn", (await Assert.ThrowsAsync<GrainCallException>(() => call)).Message, StringComparison.Ordinal);
        else await call;
        await subscriber.Count();
        Assert.Equal($"{(fails ? 2 : 3)}; ; 0 reminders", await subscriber.Describe());
    }

    [Fact]
    public async Task A_reentrant_call_fails_if_its_own_timer_uses_the_state()
    {
        await using var cluster = await StartAsync("suspended");
        var subscriber = cluster.Nodes[0].Runtime.Grains.GetGrain<ISubscriber>("a", "suspended");
        var call = subscriber.RunInterleaved(Script(async grain =>
        {
            var ticked = NewSignal<bool>();
            using var timer = new Timer(_ => Tick(), null, 0, Timeout.Infinite);
            await ticked.Task;

            void Tick()
            {
                try
                {
                    grain.State.Count++;
                }
                finally
                {
                    ticked.SetResult(true);
                }
            }
        }));

        Assert.Contains("outside of a turn", (await Assert.ThrowsAsync<GrainCallException>(() => call)).Message, StringComparison.Ordinal);
        Assert.Equal("0; ; 0 reminders", await subscriber.Describe());
    }

    [Fact]
    public async Task A_dataflow_block_that_changes_the_state_after_the_reply_gets_an_exception()
    {
        await using var cluster = await StartAsync("block");
        var subscriber = cluster.Nodes[0].Runtime.Grains.GetGrain<ISubscriber>("a", "block");
        var replied = NewSignal<bool>();
        ActionBlock<int> block = null!;
        await subscriber.Run(Script(grain =>
        {
            block = new ActionBlock<int>(async count =>
            {
                await replied.Task;
                grain.State.Count += count;
            });
            return block.SendAsync(1);
        }));

        replied.SetResult(true);
        block.Complete();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => block.Completion.WaitAsync(TestCluster.Soon()));
        Assert.Contains("outside of a turn", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_reports_of_a_progress_commit_with_their_turn_or_fail_a_reentrant_call(bool isReentrant)
    {
        await using var cluster = await StartAsync("progress");
        var subscriber = cluster.Nodes[0].Runtime.Grains.GetGrain<ISubscriber>("a", "progress");
        var script = Script(async grain =>
        {
            IProgress<int> progress = new Progress<int>(_ => grain.State.Count++);
            await Task.Run(() => Enumerable.Range(0, 20).ToList().ForEach(progress.Report));
            await Task.Yield();
        });

        if (isReentrant) await Assert.ThrowsAsync<GrainCallException>(() => subscriber.RunInterleaved(script));
        else await subscriber.Run(script);

        Assert.Equal($"{(isReentrant ? 0 : 20)}; ; 0 reminders", await subscriber.Describe());
    }

    [Fact]
    public async Task The_handler_of_an_event_can_call_its_grain_through_AsReference()
    {
        await using var cluster = await StartAsync("calls-back");
        var subscriber = cluster.Nodes[0].Runtime.Grains.GetGrain<ISubscriber>("a", "calls-back");
        Func<Task> handler = null!;
        await subscriber.Run(Script(grain => Task.FromResult(handler = () => grain.AsReference<ISubscriber>().Count())));

        await handler();

        Assert.Equal("1; ; 0 reminders", await subscriber.Describe());
    }

#pragma warning disable MA0147 // The handlers of events and timers are async void methods.
    /// <summary>Subscribes as a grain would in its handler, and returns the action that makes the source call back.</summary>
    static Action Subscribe(string source, Action callback)
    {
        var due = NewSignal<bool>();
        Action asyncHandler = async () => await HelperAsync();
        switch (source)
        {
            case "timer" or "async-timer":
                var timer = new Timer(_ => (source == "timer" ? callback : asyncHandler)());
                return () => timer.Change(0, Timeout.Infinite);
            case "thread":
                new Thread(() => AfterTrigger(callback)) { IsBackground = true }.Start();
                return () => due.SetResult(true);
            case "cancellation":
                var timeout = new CancellationTokenSource();
                timeout.Token.Register(callback);
                return () => timeout.CancelAfter(1);
            case "async-void-in-task":
                Action immediate = async () =>
                {
                    callback();
                    await Task.Yield();
                };
                _ = Task.Run(() => AfterTrigger(immediate));
                return () => due.SetResult(true);
            case "event":
                return callback;
            default:
                return () => ThreadPool.QueueUserWorkItem(_ => asyncHandler());
        }

        void AfterTrigger(Action code)
        {
            due.Task.Wait(TestCluster.Soon());
            code();
        }

        async Task HelperAsync()
        {
            await Task.Yield();
            callback();
        }
    }
#pragma warning restore MA0147

    static TaskCompletionSource<T> NewSignal<T>() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    static string? WarningOf(TestCluster cluster) =>
        cluster.Nodes[0].Runtime.Conditions.SingleOrDefault(condition => condition.Name == "grain_misuse")?.Look(false);

    static MeterListener Listen(string kind, Action<long> add)
    {
        var listener = new MeterListener
        {
            InstrumentPublished = (instrument, subscriber) =>
            {
                if (instrument.Name == "actorcluster.grains.misuses") subscriber.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<long>((_, count, tags, _) => add(Equals(tags[0].Value, kind) ? count : 0));
        listener.Start();
        return listener;
    }

    int Script(Func<Subscriber, Task> body)
    {
        _scripts.Add(body);
        return _scripts.Count - 1;
    }

    Task<TestCluster> StartAsync(string kind) => TestCluster.StartAsync(1, 1, 1, () => new GrainKinds().Add(kind, () => new Subscriber(_scripts)));

    sealed class Tally
    {
        public int Count { get; set; }
    }

    sealed class Subscriber(List<Func<Subscriber, Task>> scripts) : Grain<Tally>, ISubscriber
    {
        public new Tally State => base.State;

        public DurableQueue<int> Queue => GetQueue<int>("queue");

        public Task Run(int script) => scripts[script](this);

        public Task RunInterleaved(int script) => scripts[script](this);

        public Task Count() => Task.FromResult(State.Count++);

        public Task<string> Describe() => Task.FromResult($"{State.Count}; {string.Join(',', Queue)}; {Reminders.Count} reminders");

        public void SendToSelf() => Send(CountOnce);

        public void SetReminders()
        {
            Remind("once", TimeSpan.Zero, CountOnce);
            RemindEvery("often", TimeSpan.FromSeconds(1), CountOnce);
            RemindByCalendar("daily", "0 3 * * *", "", CountOnce);
            CancelReminder("never");
        }

        public void PublishAndSubscribe()
        {
            Subscribe("news");
            Publish("news", new Tally());
        }

        public void Delete() => DeleteState();

        public void Keep() => KeepChanges();

        public void StartWork() => RunInBackground(work => work.RunTurnAsync(() => State.Count++));

        Task CountOnce(IGrainCaller to) => to.GetGrain<ISubscriber>(Identity, Kind).Count();
    }
}
