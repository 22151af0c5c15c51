namespace ActorCluster.Generator.Tests;

/// <summary>Tests the diagnostics for delegates of a grain that run in parallel with their turn, or outside of any turn.</summary>
public sealed class EscapingDelegateTests
{
    const string OptOut = "[UseGrainScheduler(false)] partial class ShopGrain;";

    public static TheoryData<string, string> Races => new()
    {
        { "await Task.WhenAll(ids.Select(id => Other.Price().ContinueWith(t => State.All = [.. State.All, t.Result])));", "uses State" },
        { "await Task.WhenAll(ids.Select(id => Task.Factory.StartNew(Change)));", "uses State" },
        { "await Other.Price().ContinueWith(t => Count, TaskScheduler.Current);", "uses State" },
        { "await Task<int>.Factory.ContinueWhenAll([Other.Price()], all => Rows.Count);", "uses a durable collection" },
        { "await Task.Factory.ContinueWhenAny([Other.Price()], t => Notify());", "uses Send" },
        { "var task = new Task(() => _field++); task.Start(); await task;", "changes _field" },
        { "_kept = Other.Price().ContinueWith(t => Change()); await (Task)_kept;", "uses State" },
        { "new Task(() => _field++).Start();", "changes _field" },
        { "await Other.Price().ContinueWith(t => _cache.Add(t.Result));", "changes _cache" },
        { "_field++; await Other.Price().ContinueWith(t => t.Result + _field);", "uses _field" },
        { "var sum = 0; await Task.WhenAll(ids.Select(id => Other.Price().ContinueWith(t => sum += t.Result)));", "changes sum" },
        { "void Add(Task<int> t) => ids.Add(t.Result); await Other.Price().ContinueWith(Add);", "changes ids" },
        { "Action<Task<int>> add = t => Change(); await Other.Price().ContinueWith(add);", "uses State" },
    };

    [Theory]
    [MemberData(nameof(Races))]
    public async Task A_continuation_races_only_if_the_grain_opts_out_of_its_scheduler(string body, string use)
    {
        await MisuseBuild.AssertWarningAsync(GrainWith(body, OptOut), "ACTOR075", use);
        Assert.Empty(await MisuseBuild.RunAsync(GrainWith(body)));
    }

    [Theory]
    [InlineData("[assembly: UseGrainScheduler]", false)]
    [InlineData("[assembly: UseGrainScheduler(false)]", true)]
    [InlineData("[UseGrainScheduler] partial class ShopBase;", false)]
    [InlineData("[assembly: UseGrainScheduler] [UseGrainScheduler(false)] partial class ShopBase;", true)]
    [InlineData("[UseGrainScheduler(false)] partial class ShopBase; [UseGrainScheduler] partial class ShopGrain;", false)]
    public async Task The_class_takes_precedence_over_its_base_and_the_assembly(string attributes, bool races) => Assert.Equal(
        races ? ["ACTOR075"] : [],
        (await MisuseBuild.RunAsync(GrainWith("await Task.Factory.StartNew(Change);", attributes))).Select(found => found.Id));

    [Theory]
    [InlineData("State.All.Add(await Other.Price().ContinueWith(t => t.Result + ids.Count));")]
    [InlineData("await Other.Price().ContinueWith(t => { var all = new List<int>(); all.Add(t.Result); _feed.Log(Identity); });")]
    [InlineData("await Other.Price().ContinueWith(t => Other.Price()).Unwrap();")]
    [InlineData("await Other.Price().ContinueWith(t => Change(), TaskScheduler.FromCurrentSynchronizationContext());")]
    [InlineData("await new TaskFactory(TaskScheduler.FromCurrentSynchronizationContext()).StartNew(Change);")]
    [InlineData("await Task.Factory.StartNew(() => _field++, TaskCreationOptions.LongRunning);")]
    [InlineData("var task = new Task(Change); task.RunSynchronously();")]
    [InlineData("var sum = 0; await Other.Price().ContinueWith(t => Interlocked.Add(ref sum, t.Result));")]
    [InlineData("await Other.Price().ContinueWith(t => { lock (ids) ids.Add(t.Result); });")]
    [InlineData("var bag = new System.Collections.Concurrent.ConcurrentBag<int>(); await Other.Price().ContinueWith(t => bag.Add(t.Result));")]
    [InlineData("var slots = new int[2]; await Task.WhenAll(ids.Select(id => Other.Price().ContinueWith(t => slots[id] = t.Result)));")]
    [InlineData("await Task.Run(async () => { var sum = 0; await Task.Delay(1).ContinueWith(t => sum++); });")]
    [InlineData("Task.Factory.StartNew(() => 1).Wait(100); _ = Task.Delay(1).ContinueWith(t => 1).Result;")]
    public async Task Other_tasks_are_not_reported(string body) => Assert.Empty(await MisuseBuild.RunAsync(GrainWith(body, OptOut)));

    [Theory]
    [InlineData("task.Wait(100);")]
    [InlineData("_field = task.Result;")]
    [InlineData("task.ConfigureAwait(false).GetAwaiter().GetResult();")]
    [InlineData("Task.WaitAll(Task.Delay(1), task);")]
    public async Task Blocking_on_a_continuation_from_before_an_await_is_reported(string wait)
    {
        var body = "var task = Task.Delay(9).ContinueWith(t => 1); await Task.Delay(1); " + wait;
        await MisuseBuild.AssertErrorAsync(GrainWith(body), "ACTOR076", "Await the task");
        Assert.Empty(await MisuseBuild.RunAsync(GrainWith(body, OptOut)));
    }

    [Theory]
    [InlineData("Task.Factory.StartNew(() => 1).Wait();")]
    [InlineData("_field = Task.Delay(1).ContinueWith(t => 1).Result;")]
    [InlineData("_field = Task.Factory.StartNew(() => Task.FromResult(1)).Unwrap().GetAwaiter().GetResult();")]
    [InlineData("await Task.Delay(1); var task = Task.Delay(1).ContinueWith(t => 1); task.Wait(100);")]
    [InlineData("var first = new TaskCompletionSource(); var task = first.Task.ContinueWith(t => 1); first.SetResult(); task.Wait();")]
    [InlineData("var task = new Task(() => { }); task.Start(); task.Wait();")]
    [InlineData("Task.WaitAll(ids.Select(id => Task.Factory.StartNew(() => id)).ToArray());")]
    [InlineData("var all = ids.Select(id => Other.Price().ContinueWith(t => id)).ToList(); Task.WhenAll(all).Wait();")]
    [InlineData("var all = new List<Task>(); foreach (var id in ids) all.Add(Task.Factory.StartNew(() => id)); Task.WaitAll([.. all]);")]
    [InlineData("void Work() => Task.Factory.StartNew(() => 1).Wait(); await Task.Run(Work); Work();")]
    public async Task Blocking_on_a_task_of_the_grains_scheduler_is_reported(string body)
    {
        await MisuseBuild.AssertErrorAsync(GrainWith(body), "ACTOR076", "use Task.Run");
        Assert.Empty(await MisuseBuild.RunAsync(GrainWith(body, OptOut)));
    }

    [Theory]
    [InlineData("_field = Task.Run(() => Task.Delay(1).ContinueWith(t => 1)).Result + Other.Price().Result;")]
    [InlineData("Task.Factory.StartNew(() => 1, TaskCreationOptions.LongRunning).Wait(); Task.Factory.StartNew(() => 1).Wait(0);")]
    [InlineData("await Task.Factory.StartNew(() => Task.Factory.StartNew(() => 1).Result, TaskCreationOptions.LongRunning);")]
    [InlineData("void Work() => Task.Factory.StartNew(() => 1).Wait(); await Task.Run(Work); await Task.Run(() => Work());")]
    [InlineData("await Task.Delay(1).ConfigureAwait(false); Task.Factory.StartNew(() => 1).Wait();")]
    [InlineData("_field = (await Task.Factory.StartNew(() => Task.FromResult(1))).Result;")]
    [InlineData("var all = ids.Select(id => Other.Price().ContinueWith(t => id)).ToArray(); await Task.WhenAll(all); Task.WaitAll(all);")]
    [InlineData("var task = Task.Factory.StartNew(() => 1); await Task.Delay(1); task.Wait(100);")]
    [InlineData("var task = Task.Delay(9).ContinueWith(t => 1, TaskScheduler.Default); await Task.Delay(1); _field = task.Result;")]
    [InlineData("var task = Task.Delay(1).ContinueWith(t => 1); await Task.WhenAll(task); _field = task.Result;")]
    [InlineData("var first = Task.Delay(1); var task = first.ContinueWith(t => 1); await first; _field = task.Result;")]
    [InlineData("var task = Task.Delay(1).ContinueWith(t => 1); await Task.Delay(1); if (task.IsCompleted) _field = task.Result;")]
    [InlineData("await Task.Run(async () => { var task = Task.Delay(9).ContinueWith(t => 1); await Task.Delay(1); task.Wait(); });")]
    public async Task Other_waits_are_not_reported(string body) => Assert.Empty(await MisuseBuild.RunAsync(GrainWith(body)));

    [Theory]
    [InlineData("feed.Changed += async () => { await Task.Delay(1); await ReadAsync(); };", "the event Changed", "State")]
    [InlineData("_feed.Changed += Change;", "the event Changed", "State")]
    [InlineData("var source = _feed.Open(); Action handler = Notify; source.Changed += handler;", "the event Changed", "Send")]
    [InlineData("Feed.Restarted += () => Publish(\"topic\", 1);", "the event Restarted", "Publish")]
    [InlineData("_feed.Callback = () => Rows[1] = 1;", "Feed.Callback", "a durable collection")]
    [InlineData("_feed.Subscribe(() => CancelReminder(\"a\"));", "Feed.Subscribe", "CancelReminder")]
    [InlineData("_kept = _feed.Prices.Subscribe(this);", "IObservable.Subscribe", "State")]
    [InlineData("IScreen screen = null!; _feed.Changed += () => screen.Show();", "the event Changed", "an observer")]
    public Task A_callback_of_a_service_is_a_warning_because_it_can_run_within_a_turn(string body, string receiver, string member) =>
        MisuseBuild.AssertWarningAsync(GrainWith(body), "ACTOR077", $"uses {member}, which needs a turn, but {receiver} runs it outside");

    [Theory]
    [InlineData("var timer = new System.Timers.Timer(1); timer.Elapsed += (_, _) => Change();", "the event Elapsed", "State")]
    [InlineData("_kept = new Timer(_ => Notify(), null, 1, 1);", "a Timer", "Send")]
    [InlineData("_kept = new Timer(async _ => await ReadAsync(), null, 1, 1);", "a Timer", "State")]
    [InlineData("_kept = TimeProvider.System.CreateTimer(_ => Change(), null, default, default);", "TimeProvider.CreateTimer", "State")]
    [InlineData("CancellationToken.None.Register(() => DeleteState());", "CancellationToken.Register", "DeleteState")]
    [InlineData("ThreadPool.QueueUserWorkItem(_ => Change());", "ThreadPool.QueueUserWorkItem", "State")]
    [InlineData("new Thread(Notify).Start();", "a Thread", "Send")]
    [InlineData("_kept = options.OnChange(_ => Change());", "OptionsMonitorExtensions.OnChange", "State")]
    [InlineData("_ = Task.Run(() => Console.WriteLine(Count));", "Task.Run", "State")]
    [InlineData("_ = Task.Delay(1).ContinueWith(t => Notify());", "Task.ContinueWith", "Send")]
    [InlineData("RunInBackground(async work => Notify());", "RunInBackground", "Send")]
    public Task A_callback_that_needs_a_turn_is_reported(string body, string receiver, string member) =>
        MisuseBuild.AssertErrorAsync(GrainWith(body), "ACTOR077", $"uses {member}, which needs a turn, but {receiver} runs it outside");

    [Theory]
    [InlineData("_kept = new Timer(_ => { Notify(); Change(); }, null, 1, 1);", "")]
    [InlineData("_ = Task.Delay(1).ContinueWith(t => Change());", "")]
    [InlineData("_ = Task.Delay(1).ContinueWith(t => Change());", OptOut)]
    public Task A_change_in_the_background_is_reported_only_once(string body, string attributes) =>
        MisuseBuild.AssertErrorAsync(GrainWith(body, attributes), "ACTOR055", "can run after the turn");

    [Theory]
    [InlineData("_feed.Changed += () => StartTimer(TimeSpan.Zero, Timeout.InfiniteTimeSpan, Change);")]
    [InlineData("_feed.Changed += () => StartTimer(TimeSpan.Zero, Timeout.InfiniteTimeSpan, () => Notify());")]
    [InlineData("_feed.Changed += async () => await this.AsReference<IShop>().Price();")]
    [InlineData("var count = Count; _feed.Changed += () => { _feed.Log(Identity + count + nameof(State)); DeactivateOnIdle(); };")]
    [InlineData("_feed.Changed -= Change;")]
    [InlineData("_feed.Changed += Change; try { _feed.Log(\"\"); } finally { _feed.Changed -= Change; }")]
    [InlineData("_own.Changed += Change; _own.Subscribe(Change);")]
    [InlineData("var own = new Feed(); own.Changed += Change;")]
    [InlineData("State.Changed += Notify;")]
    [InlineData("_feed.Retry(Change);")]
    [InlineData("using var registration = CancellationToken.None.Register(Change); await Task.Delay(1);")]
    [InlineData("using (_feed.Prices.Subscribe(this)) await Task.Delay(1);")]
    [InlineData("await Task.Run(Notify);")]
    [InlineData("RunInBackground(work => work.RunTurnAsync(() => { Notify(); Rows[1] = Count; }));")]
    public async Task Other_callbacks_are_not_reported(string body) => Assert.Empty(await MisuseBuild.RunAsync(GrainWith(body)));

    static string GrainWith(string body, string attributes = "") => $$"""
        using System.Threading;
        using Microsoft.Extensions.Options;
        {{attributes}}
        public interface IShop : IGrain { Task Run(List<int> ids); Task<int> Price(); }
        public interface IScreen : IGrainObserver { void Show(); }
        public class Prices { public List<int> All { get; set; } = []; public event Action? Changed; }
        public class Feed
        {
            public static event Action? Restarted;
            public event Action? Changed;
            public Action? Callback { get; set; }
            public IObservable<int> Prices => null!;
            public Feed Open() => this;
            public void Log(string text) { }
            public void Subscribe(Action handler) { }
            public void Retry(Action action) { }
        }
        abstract partial class ShopBase : Grain<Prices>
        {
            protected int Count => State.All.Count;
        }
        partial class ShopGrain(Feed feed, IOptionsMonitor<Feed> options) : ShopBase, IShop, IObserver<int>
        {
            readonly Feed _feed = feed, _own = new();
            readonly List<int> _cache = [];
            int _field;
            object? _kept;
            IShop Other => Grains.Shop("other");
            DurableDictionary<int, int> Rows => GetDictionary<int, int>("rows");
            void Change() => State.All.Add(1);
            void Notify() => Send(to => to.Shop("other").Price());
            async Task<int> ReadAsync() { await Task.Delay(1); return Count; }
            public void OnNext(int value) => Change();
            public void OnError(Exception error) { }
            public void OnCompleted() { }
            public Task<int> Price() => Task.FromResult(1);
            public async Task Run(List<int> ids) { {{body}} }
        }
        """;
}
