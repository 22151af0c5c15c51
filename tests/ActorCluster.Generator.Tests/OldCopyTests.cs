namespace ActorCluster.Generator.Tests;

/// <summary>Tests the warnings for changes to a copy of stored data that has outlived its turn.</summary>
public sealed class OldCopyTests
{
    [Theory]
    [InlineData("var job = State.Current;")]
    [InlineData("var job = State.ById[id];")]
    [InlineData("var job = State.ById[id] = new Job();")]
    [InlineData("var job = new Job(); State.Open.Add(job);")]
    [InlineData("var job = new Job(); State = new() { Open = { job } };")]
    [InlineData("var job = new Job(); State.Add(job);")]
    [InlineData("var job = given; Jobs[id] = job;")]
    [InlineData("var job = new Job(); GetQueue<Job>(\"queue\").Enqueue(job);")]
    [InlineData("var job = State.Find(id);")]
    [InlineData("var job = State.Hidden[0];")]
    [InlineData("var job = Find(id);")]
    [InlineData("var job = await FindAsync(id);")]
    [InlineData("var job = Jobs[id];")]
    [InlineData("var job = GetList<Job>(\"list\")[0];")]
    [InlineData("var job = GetQueue<Job>(\"queue\").Peek();")]
    [InlineData("var all = State.ById; var job = id > 0 ? all[id] : null;")]
    [InlineData("if (!Jobs.TryGetValue(id, out var job)) return;")]
    [InlineData("if (!State.ById.TryGetValue(id, out var job)) State.ById[id] = job = new();")]
    [InlineData("if (State.ById.GetValueOrDefault(id) is not { } job) return;")]
    [InlineData("if (State is not { Current: var job }) return;")]
    [InlineData("var job = State.Current?.Next ?? throw new Exception();")]
    [InlineData("var job = State.Open.Where(open => !open.IsDone).OrderBy(open => open.Count).First();")]
    [InlineData("var job = (from entry in Jobs where entry.Key > 0 select entry.Value).ToList()[0];")]
    [InlineData("var job = State.Open.GroupBy(open => open.Count).First().First();")]
    [InlineData("var (job, _) = (State.Current, 1);")]
    [InlineData("foreach (var job in State.Open)")]
    [InlineData("foreach (var job in Jobs.Values)")]
    [InlineData("foreach (var (key, job) in State.ById)")]
    public Task A_timer_that_changes_a_captured_copy_is_reported(string capture) =>
        AssertCapturedAsync($"{capture} StartTimer(Due, Due, () => {{ job.IsDone = true; }});");

    [Theory]
    [InlineData("job.Count++;")]
    [InlineData("job.Next.Count += 2;")]
    [InlineData("job.Tags.Add(\"late\");")]
    [InlineData("job.Tags[0] = \"late\";")]
    [InlineData("job.Slots[0] = 1;")]
    [InlineData("job.Position.X = 1;")]
    [InlineData("job.Finish();")]
    [InlineData("job.Tag();")]
    [InlineData("Finish(job);")]
    [InlineData("Interlocked.Increment(ref job.Count);")]
    [InlineData("var tags = job.Tags; tags.Clear();")]
    [InlineData("job.IsDone = true; State.Total = job.Count;")]
    [InlineData("job.IsDone = true; State.Current = new Job();")]
    public Task Each_form_of_change_is_reported(string change) =>
        AssertCapturedAsync($"var job = State.Current; StartTimer(Due, Due, () => {{ {change} }});");

    [Theory]
    [InlineData("StartTimer(Due, Due, async ct => { await Task.Delay(1, ct); job.Count++; });")]
    [InlineData("StartTimer(Due, Due, job.Finish);")]
    [InlineData("void Tick() => job.Count++; StartTimer(Due, Due, Tick);")]
    [InlineData("Action tick = () => job.Count++; StartTimer(Due, Due, tick);")]
    [InlineData("Later(() => job.Count++);")]
    [InlineData("RunInBackground(async work => { await Task.Delay(1); job.Count++; });")]
    [InlineData("RunInBackground(work => work.RunTurnAsync(() => job.Count++));")]
    [InlineData("_undo = () => job.Count--;")]
    [InlineData("_undos.Add(() => job.Count--);")]
    [InlineData("Changed += () => job.Count++;")]
    [InlineData("Console.CancelKeyPress += (_, _) => job.Count++;")]
    [InlineData("var timer = new Timer(_ => job.Count++, null, 1, 1);")]
    [InlineData("new Thread(() => job.Count++).Start();")]
    [InlineData("_ = Task.Run(() => job.Count++);")]
    [InlineData("_stop.Token.Register(() => job.Count++);")]
    [InlineData("_registration = _stop.Token.UnsafeRegister(state => job.Count++, null);")]
    public Task Each_delegate_that_runs_later_is_reported(string use) => AssertCapturedAsync($"var job = State.Current; {use}");

    [Theory]
    [InlineData("var jobs = State.Open; Later(() => jobs.Clear());")]
    [InlineData("var jobs = State.Open.ToList(); Later(() => jobs.ForEach(job => job.Count++));")]
    [InlineData("var jobs = State.Open.Where(job => job.IsDone); Later(() => { foreach (var job in jobs) job.Count++; });")]
    [InlineData("Job[] jobs = [.. Jobs.Values]; Later(() => jobs[0].Count++);")]
    [InlineData("var jobs = new { First = State.Current }; Later(() => jobs.First.Count++);")]
    [InlineData("RunInBackground(async work => { var jobs = await work.RunTurnAsync(() => State.Open); jobs.Clear(); });")]
    [InlineData("RunInBackground(async w => { var jobs = await w.RunTurnAsync(() => State.Open); await w.RunTurnAsync(() => jobs.Clear()); });")]
    public Task The_warning_names_the_variable_that_outlives_the_turn(string body) => AssertCapturedAsync(body, "jobs");

    [Theory]
    [InlineData("var job = State.Current; Later(() => Console.WriteLine(job.Count + job.Tags.Count + job.Describe() + job.Label));")]
    [InlineData("var job = State.Current; Later(() => State.ById[job.Count].IsDone = true);")]
    [InlineData("var job = State.Current; Later(() => Volatile.Read(ref job.Count));")]
    [InlineData("var job = State.Current; Later(() => job.Scratch.Add(1));")]
    [InlineData("var job = State.Current; Later(() => job.Frozen.Add(1));")]
    [InlineData("var job = State.Current; job.Count++; Later(() => Jobs[id].IsDone = true);")]
    [InlineData("var job = State.Current; Later(() => { job = State.Current; job.Count++; });")]
    [InlineData("var job = Jobs[id]; Later(() => { job.Count++; Jobs[id] = job; });")]
    [InlineData("var job = Jobs[id]; Later(() => { job.Tags.Clear(); Save(id, job); });")]
    [InlineData("var job = Jobs[id]; Later(() => { job.Count++; Jobs[id] = job.Clone(); });")]
    [InlineData("var count = State.Total; Later(() => count++);")]
    [InlineData("var position = State.Current.Position; Later(() => position.X++);")]
    [InlineData("var job = State.Current.Clone(); Later(() => job.Tag());")]
    [InlineData("var job = State.Snapshot; Later(() => job.Count++);")]
    [InlineData("var job = State.Current; job = job.Clone(); Later(() => job.Count++);")]
    [InlineData("var job = new Job { Count = State.Total }; Later(() => job.Count++);")]
    [InlineData("var job = new Job { Next = State.Current }; Later(() => job.Count++);")]
    [InlineData("State.Open.Add(given.Clone()); Later(() => given.Count++);")]
    [InlineData("State.Open.Remove(given); Later(() => given.Count++);")]
    [InlineData("var jobs = State.Open.ToList(); Later(() => jobs.RemoveAt(0));")]
    [InlineData("var jobs = State.Open.Select(job => job.Clone()).ToList(); Later(() => jobs[0].Count++);")]
    [InlineData("var jobs = Jobs; Later(() => { jobs[id].Count++; jobs.Clear(); });")]
    [InlineData("IDictionary<int, Job> jobs = Jobs; Later(() => jobs[id].Count++);")]
    [InlineData("var jobs = Jobs.Values.Where(job => job.IsDone); Later(() => jobs.First().Count++);")]
    [InlineData("var jobs = new[] { id }.Select(key => State.ById[key]); Later(() => jobs.First().Count++);")]
    [InlineData("var job = GetQueue<Job>(\"queue\").Dequeue(); Later(() => job.Count++);")]
    [InlineData("var job = State.ById[id]; State.ById.Remove(id); Later(() => job.Count++);")]
    [InlineData("var jobs = State.Open; State.Open = []; Later(() => jobs.Clear());")]
    [InlineData("var job = State.Current; await Task.Run(() => job.Count++); Parallel.ForEach(State.Open, open => open.Count++);")]
    [InlineData("var job = State.Current; await Grains.RunTransactionAsync(async () => { job.Count++; });")]
    [InlineData("var job = State.Current; StartTimer(Due, Due, to => { to.GetGrain<IBoard>(\"a\").Start(job.Count++, job); });")]
    [InlineData("var job = State.Current; _undo = () => job.Count++; _undo();")]
    [InlineData("var job = State.Current; using var during = _stop.Token.Register(() => job.Count++); await Task.Delay(1);")]
    [InlineData("var job = State.Current; Action count = () => job.Count++; Changed += count; await Task.Delay(1); Changed -= count;")]
    [InlineData("Later(() => { var job = State.Current; job.Count++; });")]
    [InlineData("RunInBackground(work => work.RunTurnAsync(() => { var job = Jobs[id]; job.Count++; }));")]
    [InlineData("RunInBackground(async w => { var j = await w.RunTurnAsync(() => Jobs[1]); j.Tag(); await w.RunTurnAsync(() => Save(1, j)); });")]
    [InlineData("RunInBackground(async w => { var job = new Job(); while (true) { await w.RunTurnAsync(() => Save(1, job)); job.Count++; } });")]
    public async Task Correct_delegates_are_not_reported(string body) => Assert.Empty(await MisuseBuild.RunAsync(GrainWith(body)));

    [Theory]
    [InlineData("_job = State.Current;", "_job.IsDone = true;", "_job")]
    [InlineData("_job = Jobs[id];", "_job?.Finish();", "_job")]
    [InlineData("_job = new Job(); State.Open.Add(_job);", "var job = _job; job.Tags.Add(\"late\");", "_job")]
    [InlineData("_job = State.Current; Later(() => _job.Count++);", "", "_job")]
    [InlineData("", "_job ??= State.Current; _job.Count++;", "_job")]
    [InlineData("", "if (_job is null) _job = State.Current; Finish(_job);", "_job")]
    [InlineData("", "_job?.Finish(); _job = State.Current;", "_job")]
    [InlineData("Selected = State.Current;", "Selected.Count++;", "Selected")]
    [InlineData("s_job = State.Current;", "s_job.Count++;", "s_job")]
    [InlineData("_list = State.Open;", "_list.Add(new());", "_list")]
    [InlineData("_list = State.Open.ToList();", "_list[0].Count++;", "_list")]
    [InlineData("_list.AddRange(Jobs.Values);", "foreach (var job in _list) job.Count++;", "_list")]
    [InlineData("foreach (var (key, job) in Jobs) _cache[key] = job;", "_cache[id].Count++;", "_cache")]
    [InlineData("", "if (!_cache.TryGetValue(id, out var job)) _cache[id] = job = Jobs[id]; job.Count++;", "_cache")]
    [InlineData("_editor = new Editor(State.Current);", "_editor.Finish();", "_editor")]
    [InlineData("_shared.Set(id, Jobs[id]);", "_shared.Get<Job>(id).Count++;", "_shared")]
    [InlineData("_shared.Set(id, Jobs[id]);", "if (_shared.TryGetValue(id, out Job job)) job.Count++;", "_shared")]
    [InlineData("", "_shared.GetOrCreate(id, entry => Jobs[id]).Count++;", "_shared")]
    [InlineData("_desk.Put(Jobs[id]);", "_desk.Take().Count++;", "_desk")]
    [InlineData("_desk.Put(Jobs[id]);", "_desk.Top.Count++;", "_desk")]
    [InlineData("_tray.Put(State.Current);", "_tray.Finish();", "_tray")]
    [InlineData("_tracker.Track(State.Current);", "_tracker.FinishAll();", "_tracker")]
    [InlineData("_tracker.Last = State.Current;", "_tracker.Last.Count++;", "_tracker")]
    public Task A_change_through_a_field_is_reported(string first, string second, string field) =>
        MisuseBuild.AssertErrorAsync(GrainWith(first, second), "ACTOR062", $"BoardGrain.{field} keeps a part of State");

    [Theory]
    [InlineData("_library.Put(id, Jobs[id]);", "_library.Get(id).Count++;")]
    [InlineData("_library.Put(id, Jobs[id]);", "if (_library.TryGet(id, out var job)) job.Finish();")]
    [InlineData("_library.Put(id, Jobs[id]);", "foreach (var job in _library.All) job.Finish();")]
    [InlineData("await _library.PutAsync(id, Jobs[id]);", "(await _library.GetAsync(id)).Count++;")]
    [InlineData("_library.Put(id, Jobs[id]);", "_library.Get(id).Tags.Clear();")]
    public Task A_change_to_what_may_be_a_clone_is_only_a_warning(string first, string second) =>
        MisuseBuild.AssertWarningAsync(GrainWith(first, second), "ACTOR062", "BoardGrain._library keeps a part of State");

    [Theory]
    [InlineData("State.Watchers.Add(_watcher = watcher);", "_watcher.Hear(new());")]
    [InlineData("_watcher = State.Watchers[0];", "_watcher.Hear(new()); if (_watcher == State.Watchers[0]) State.Watchers.Remove(_watcher);")]
    [InlineData("var first = State.Watchers[0]; StartTimer(default, default, () => first.Hear(new()));", "")]
    [InlineData("_note = State.Note;", "State.Watchers[0].Hear(_note);")]
    [InlineData("_peer = State.Peer;", "await _peer.Tick(); if (_peer == State.Peer) _ticks = 0;")]
    public async Task References_to_observers_and_grains_are_not_copies(string first, string second) => Assert.Empty(await MisuseBuild.RunAsync($$"""
        public class Note { public int Reads; }
        public interface IWatcher : IGrainObserver { void Hear(Note note); }
        class Watcher : IWatcher { readonly List<Note> _heard = []; public void Hear(Note note) { note.Reads++; _heard.Add(note); } }
        public interface IHerald : IGrain { Task Start(IWatcher watcher); Task Tick(); }
        public class Audience { public List<IWatcher> Watchers = []; public IHerald Peer; public Note Note = new(); }
        class HeraldGrain : Grain<Audience>, IHerald
        {
            IWatcher _watcher;
            IHerald _peer;
            Note _note;
            int _ticks;
            public async Task Start(IWatcher watcher) { {{first}} }
            public async Task Tick() { _ticks++; {{second}} }
        }
        """));

    [Theory]
    [InlineData("_job = State.Current;", "Console.WriteLine(_job.Count + _job.Label);")]
    [InlineData("_job = State.Current; _job.Count++;", "_job = Jobs[id]; Finish(_job);")]
    [InlineData("Select(id); FinishSelected();", "Select(id); _job.Count++;")]
    [InlineData("_job = State.Current;", "if (id > 0) _job = Jobs[id]; else _job = new(); _job.Count++;")]
    [InlineData("_job = State.Current; try { await Task.Delay(1); return; } finally { _job = null; }", "_job?.Finish();")]
    [InlineData("_job = State.Current.Clone();", "_job.Count++;")]
    [InlineData("_shared.Set(id, Jobs[id].Clone());", "_shared.Get<Job>(id).Count++;")]
    [InlineData("_library.Put(id, Jobs[id].Clone());", "_library.Get(id).Count++;")]
    [InlineData("_library.Put(id, Jobs[id]);", "_library.Convert(State.Current).Count++;")]
    [InlineData("_library.Put(id, Jobs[id]);", "var job = _library.Get(id); job.Count++; Jobs[id] = job;")]
    [InlineData("_library.Put(id, Jobs[id]);", "var job = _library.Get(id); job.Count++; await _library.PutAsync(id, job);")]
    [InlineData("_library.Put(id, State.Current); Console.WriteLine(_library.Get(id).Count);", "State.Current.Count++;")]
    [InlineData("_library.Put(id, State.Current);", "Console.WriteLine(_library.Get(id).Count); State.Current.Count++;")]
    [InlineData("_job = State.Current;", "_handler.Handle(_job);")]
    [InlineData("_desk.Put(Jobs[id].Clone());", "_desk.Take().Count++;")]
    [InlineData("_desk.Put(Jobs[id]);", "var job = _desk.Take(); job.Count++; Jobs[id] = job;")]
    [InlineData("_job = Jobs[id];", "_job.Count++; Jobs[id] = _job;")]
    [InlineData("_job = State.Current;", "_job.Tags.Clear(); Save(id, _job);")]
    [InlineData("_scratch = State.Current; Draft = State.Current;", "_scratch.Count++; Draft.Count++;")]
    [InlineData("_cache[id] = Jobs[id];", "_cache.Remove(id); _cache.Clear();")]
    [InlineData("_cache[id] = Jobs[id]; _cache[id].Count++;", "")]
    [InlineData("_list = State.Open.ToList();", "_list.Sort(); _list.Add(new());")]
    [InlineData("State.Open = _list; _list = [];", "_list.Add(new());")]
    [InlineData("_jobs = GetDictionary<int, Job>(\"jobs\");", "_jobs[id].Count++;")]
    public async Task Correct_fields_are_not_reported(string first, string second) =>
        Assert.Empty(await MisuseBuild.RunAsync(GrainWith(first, second)));

    [Fact]
    public Task A_field_that_a_base_class_fills_on_activation_is_reported() => MisuseBuild.AssertErrorAsync(
        GrainWith("") + """
            abstract class CachingGrain : Grain<Board>
            {
                protected Job Cached;
                protected override async Task OnActivateAsync(CancellationToken ct) => Cached = State.Current;
            }
            class DerivedGrain : CachingGrain { public DerivedGrain() => OnEvent<string>(text => { Cached.Count++; }); }
            """,
        "ACTOR062",
        "CachingGrain.Cached keeps");

    [Fact]
    public async Task A_field_that_the_filter_of_the_grain_refreshes_is_not_reported() => Assert.Empty(await MisuseBuild.RunAsync(
        GrainWith("_job.Count++;") + """
            partial class BoardGrain : IIncomingGrainFilter
            {
                public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) { _job = State.Current; return next(); }
            }
            """));

    [Theory]
    [InlineData("_ = FinishLaterAsync(State.Current);")]
    [InlineData("FinishLater(Jobs[id]);")]
    public Task An_unawaited_method_that_changes_its_argument_after_an_await_is_reported(string call) =>
        MisuseBuild.AssertErrorAsync(GrainWith(call), "ACTOR061", "An argument of the unawaited method");

    [Theory]
    [InlineData("await FinishLaterAsync(State.Current);")]
    [InlineData("var task = FinishLaterAsync(State.Current); await task;")]
    [InlineData("_ = FinishLaterAsync(State.Current.Clone());")]
    [InlineData("_ = FinishFirstAsync(State.Current);")]
    [InlineData("var job = State.Current; State.Open.Remove(job); StartTimer(Due, Due, () => { _list.Remove(job); });")]
    public async Task Awaited_changes_and_other_removals_are_not_reported(string body) => Assert.Empty(await MisuseBuild.RunAsync(GrainWith(body)));

    [Fact]
    public Task Removing_an_old_copy_by_reference_is_reported() =>
        AssertCapturedAsync("var job = new Job(); State.Open.Add(job); StartTimer(Due, Due, () => { State.Open.Remove(job); });");

    [Theory]
    [InlineData("_job ??= State.Current; Console.WriteLine(_job.Count);", "State.Current.Count++;", "BoardGrain._job")]
    [InlineData("_job ??= State.Current; Console.WriteLine(_job.IsDone);", "State.Current.Finish();", "BoardGrain._job")]
    [InlineData("_job ??= State.Current; Console.WriteLine(_job.Describe());", "State.Current.Count++;", "BoardGrain._job")]
    [InlineData("_job ??= Jobs[id]; Console.WriteLine(_job.Tags.Count);", "Jobs[id].Tag();", "BoardGrain._job")]
    [InlineData("_list ??= State.Open; Console.WriteLine(_list.Any());", "State.Open.Add(new());", "BoardGrain._list")]
    [InlineData("_list ??= State.Open; foreach (var job in _list) Console.WriteLine();", "State.Open.Clear();", "BoardGrain._list")]
    [InlineData("var job = new Job(); State.Open.Add(job); Later(() => Console.WriteLine(job.IsDone));", "State.Open[id].Finish();", "'job'")]
    [InlineData("var job = State.Open[id]; Later(() => Console.WriteLine(State.Open.Contains(job)));", "", "'job'")]
    [InlineData("var job = State.Open[id]; Later(() => State.Open.RemoveAt(State.Open.IndexOf(job)));", "", "'job'")]
    [InlineData("var job = State.Open[id]; Later(() => State.Open.RemoveAll(open => open == job));", "", "'job'")]
    [InlineData("_job = State.Current;", "if (ReferenceEquals(_job, State.Current)) State.Total++;", "BoardGrain._job")]
    public Task A_read_that_plain_code_would_answer_differently_is_reported(string first, string second, string holder) =>
        MisuseBuild.AssertErrorAsync(GrainWith(first, second), "ACTOR067", $"{holder} refers to a copy");

    [Theory]
    [InlineData("_job ??= State.Current; Console.WriteLine(_job.Count);", "State.Current.Finish();")]
    [InlineData("_job ??= State.Current; Console.WriteLine(_job.Count);", "State.Current = new Job { Count = 1 };")]
    [InlineData("_job ??= State.Current; Console.WriteLine(_job.Count);", "State.Current.Count++; _job = null;")]
    [InlineData("_job ??= State.Current; Console.WriteLine(_job.Count);", "State.Open[id].Count++;")]
    [InlineData("_job ??= State.Current.Clone(); Console.WriteLine(_job.Count);", "State.Current.Count++;")]
    [InlineData("_cache.TryAdd(id, Jobs[id]); Console.WriteLine(_cache[id].Count);", "Jobs[id].Count++; _cache.Remove(id);")]
    [InlineData("_scratch ??= State.Current; Console.WriteLine(_scratch.Count);", "State.Current.Count++;")]
    [InlineData("var job = State.Current; RunInBackground(async _ => Console.WriteLine(job.Count));", "State.Current.Count++;")]
    [InlineData("var job = State.Open[id]; Later(() => State.Open.RemoveAll(open => open.Count == job.Count));", "")]
    [InlineData("_job = State.Current;", "if (_job == null || _list.Contains(_job)) State.Total++;")]
    public async Task A_copy_that_stays_current_or_is_meant_as_a_snapshot_is_not_reported(string first, string second) =>
        Assert.Empty(await MisuseBuild.RunAsync(GrainWith(first, second)));

    [Fact]
    public Task A_protobuf_state_is_checked() =>
        MisuseBuild.AssertErrorAsync(ProtobufGrainWith("State.Paths"), "ACTOR061", "'paths' refers to a part of State");

    [Theory]
    [InlineData("State.Clone().Paths")]
    [InlineData("State.Paths.Clone()")]
    public async Task A_clone_of_a_protobuf_state_is_not_reported(string paths) => Assert.Empty(await MisuseBuild.RunAsync(ProtobufGrainWith(paths)));

    static Task AssertCapturedAsync(string body, string variable = "job") =>
        MisuseBuild.AssertErrorAsync(GrainWith(body), "ACTOR061", $"'{variable}' refers to a part of State");

    static string ProtobufGrainWith(string paths) => $$"""
        class MaskGrain : ReplicatedGrain<Google.Protobuf.WellKnownTypes.FieldMask>
        {
            public MaskGrain() => OnEvent<string>(text => { var paths = {{paths}}; StartTimer(default, default, () => paths.Add(text)); });
        }
        """;

    static string GrainWith(string first, string second = "") => $$"""
        using System.Threading;
        using Microsoft.Extensions.Caching.Memory;
        public interface IBoard : IGrain { Task Start(int id, Job given); Task Continue(int id); }
        public struct Position { public int X; }
        public class Job
        {
            [NonSerialized] public List<int> Scratch = [];
            [NonSerialized] string _text;
            string _label;
            public int Count;
            public Position Position;
            public bool IsDone { get; set; }
            public Job Next { get; set; }
            public int[] Slots { get; set; } = [];
            public List<string> Tags { get; } = [];
            public System.Collections.Immutable.ImmutableList<int> Frozen { get; set; } = [];
            public string Label => _label ??= $"{Count}";
            public void Finish() => IsDone = true;
            public void Tag() => Tags.Add("tag");
            public string Describe() => _text = $"{Count}";
            public Job Clone() { var clone = new Job { Count = Count }; clone.Tags.AddRange(Tags); return clone; }
        }
        public class Board
        {
            readonly List<Job> _hidden = [];
            public int Total { get; set; }
            public Job Current { get; set; } = new();
            public Job Snapshot => Current.Clone();
            public List<Job> Open { get; set; } = [];
            public Dictionary<int, Job> ById { get; } = [];
            public IReadOnlyList<Job> Hidden => _hidden;
            public void Add(Job job) => _hidden.Add(job);
            public Job Find(int id) => _hidden.Find(job => job.Count == id);
        }
        class Editor(Job job) { public void Finish() => job.IsDone = true; }
        interface IDesk<T> { T Top { get; } void Put(T item); T Take(); }
        class Desk<T> : IDesk<T> { T _item; public T Top => _item; public void Put(T item) => _item = item; public T Take() => _item; }
        abstract class Tray { public abstract void Put(Job job); public abstract void Finish(); }
        class InTray : Tray { Job _job; public override void Put(Job job) => _job = job; public override void Finish() => _job.Finish(); }
        interface ITracker { Job Last { get; set; } void Track(Job job); void FinishAll(); }
        class NoTracker : ITracker { public Job Last { get => null; set { } } public void Track(Job job) { } public void FinishAll() { } }
        class Tracker : ITracker { public Job Last { get; set; } public void Track(Job job) => Last = job; public void FinishAll() => Last.Finish(); }
        interface IHandler<T> { void Handle(T item); }
        class JobHandler : IHandler<Job> { public void Handle(Job item) { } }
        class BoardHandler : IHandler<Board> { public void Handle(Board item) => item.Total++; }
        // Another project implements this service.
        interface ILibrary
        {
            IEnumerable<Job> All { get; }
            void Put(int id, Job job);
            Task PutAsync(int id, Job job);
            Job Get(int id);
            Task<Job> GetAsync(int id);
            bool TryGet(int id, out Job job);
            Job Convert(Job job);
        }
        partial class BoardGrain : Grain<Board>, IBoard
        {
            static readonly TimeSpan Due = TimeSpan.FromSeconds(1);
            static Job s_job;
            readonly Dictionary<int, Job> _cache = [];
            readonly List<Action> _undos = [];
            [NonSerialized] Job _scratch;
            Job _job;
            List<Job> _list = [];
            IDictionary<int, Job> _jobs;
            Editor _editor;
            IMemoryCache _shared;
            IDesk<Job> _desk;
            Tray _tray;
            ITracker _tracker;
            ILibrary _library;
            IHandler<Job> _handler;
            CancellationTokenSource _stop;
            CancellationTokenRegistration _registration;
            Action _undo;
            event Action Changed;
            Job Selected { get; set; }
            [field: NonSerialized] Job Draft { get; set; }
            DurableDictionary<int, Job> Jobs => GetDictionary<int, Job>("jobs");
            Job Find(int key) => State.ById[key];
            async Task<Job> FindAsync(int key) { await Task.Delay(1); return Jobs[key]; }
            void Save(int key, Job changed) => Jobs[key] = changed;
            void Select(int key) => _job = Jobs[key];
            void FinishSelected() => _job.Finish();
            void Later(Action tick) => StartTimer(Due, Due, tick);
            static void Finish(Job finished) => finished.IsDone = true;
            static async Task FinishLaterAsync(Job finished) { await Task.Delay(1); Finish(finished); }
            static async Task FinishFirstAsync(Job finished) { Finish(finished); await Task.Delay(1); }
            static async void FinishLater(Job finished) { await Task.Delay(1); finished.Tags.Clear(); }
            public async Task Start(int id, Job given) { {{first}} }
            public async Task Continue(int id) { {{second}} }
        }
        """;
}
