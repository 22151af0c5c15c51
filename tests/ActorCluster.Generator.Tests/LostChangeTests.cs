namespace ActorCluster.Generator.Tests;

/// <summary>Tests the diagnostics for changes to the state that no turn commits.</summary>
public sealed class LostChangeTests
{
    [Theory]
    [InlineData("State.Count++; throw new Exception();")]
    [InlineData("State = new(); throw new Exception();")]
    [InlineData("State.Items.Add(1); throw new Exception();")]
    [InlineData("State.Items[0] += 1; throw new Exception();")]
    [InlineData("(State.Count, _field) = (1, 2); throw new Exception();")]
    [InlineData("if (flag) { State.Count++; throw new Exception(); }")]
    [InlineData("switch (flag) { case true: State.Count++; throw new Exception(); }")]
    [InlineData("State.Count++; var text = Identity; Console.WriteLine(text); await Task.Delay(1); throw new Exception(text);")]
    [InlineData("KeepChanges(); State.Count++; throw new Exception();")]
    [InlineData("try { await Task.Delay(1); } catch { State.Count++; throw; }")]
    [InlineData("try { State.Count++; throw new Exception(); } finally { _field++; }")]
    [InlineData("OnEvent<string>(text => { State.Count++; throw new Exception(); });")]
    public Task A_change_that_a_throw_always_discards_is_reported(string body) =>
        MisuseBuild.AssertErrorAsync(GrainWith(body), "ACTOR053", "Call KeepChanges() before the throw");

    [Theory]
    [InlineData("State.Count++; KeepChanges(); throw new Exception();")]
    [InlineData("State.Count++; Keep(); throw new Exception();")]
    [InlineData("State.Count++; throw Keep();")]
    [InlineData("State.Count--; if (State.Count < 0) throw new Exception();")]
    [InlineData("State.Count--; if (State.Count >= 0) return; throw new Exception();")]
    [InlineData("State.Count--; _field = flag ? 1 : 2; throw new Exception();")]
    [InlineData("if (flag) State.Count++; throw new Exception();")]
    [InlineData("if (flag) State.Count++; else throw new Exception();")]
    [InlineData("try { State.Count++; throw new Exception(); } catch { }")]
    [InlineData("try { State.Count++; throw new Exception(); } finally { KeepChanges(); }")]
    [InlineData("_field = State.Count; throw new Exception();")]
    [InlineData("State.Items.Contains(1); throw new Exception();")]
    [InlineData("State.Frozen.Add(1); throw new Exception();")]
    [InlineData("var copy = new Tally { Count = State.Count }; copy.Count++; throw new Exception();")]
    [InlineData("\n#pragma warning disable ACTOR053\nState.Count++; throw new Exception();")]
    public async Task Other_throws_are_not_reported(string body) => Assert.Empty(await MisuseBuild.RunAsync(GrainWith(body)));

    [Fact]
    public async Task A_reentrant_method_commits_its_change_at_an_await() => Assert.Empty(await MisuseBuild.RunAsync(
        GrainWith("State.Count++; await Task.Delay(1); throw new Exception();").Replace("Task Run(bool flag);", "[Reentrant] Task Run(bool flag);")));

    [Theory]
    [InlineData("State.Count = _field;")]
    [InlineData("await Task.Delay(1); if (_field > 0) State.Items.Clear();")]
    [InlineData("new List<int>().ForEach(item => State.Count += item);")]
    [InlineData("await Flush();")]
    [InlineData("void Local() => State.Count++; Local();")]
    public Task A_change_in_OnDeactivateAsync_is_reported(string body) =>
        MisuseBuild.AssertErrorAsync(GrainWith("", body), "ACTOR054", "runs after the activation has ended");

    [Theory]
    [InlineData("Console.WriteLine(State.Count);")]
    [InlineData("_field = State.Items.Count;")]
    [InlineData("await Grains.GetGrain<ITally>(\"other\").Run(true);")]
    public async Task OnDeactivateAsync_can_read_the_state(string body) =>
        Assert.Empty(await MisuseBuild.RunAsync(GrainWith("await Flush();", body)));

    [Theory]
    [InlineData("_ = Task.Run(() => State.Count++);", "Task.Run")]
    [InlineData("Task.Run(async () => { await Task.Delay(1); State.Items.Add(1); });", "Task.Run")]
    [InlineData("_task = Task.Run(Flush);", "Task.Run")]
    [InlineData("_ = Task.Run(() => Flush());", "Task.Run")]
    [InlineData("_ = Task.Run(() => new List<int>().ForEach(item => State.Count += item));", "Task.Run")]
    [InlineData("_ = Task.Factory.StartNew(async () => { await Flush(); }).Unwrap();", "TaskFactory.StartNew")]
    [InlineData("_ = Task.Delay(1).ContinueWith(done => State.Count++);", "Task.ContinueWith")]
    [InlineData("var timer = new Timer(_ => State.Count++, null, 1, 1);", "a Timer")]
    [InlineData("new Thread(Increment).Start();", "a Thread")]
    [InlineData("StartTimer(TimeSpan.Zero, TimeSpan.MaxValue, () => { _ = Task.Run(Increment); });", "Task.Run")]
    public Task A_change_in_the_background_is_reported(string body, string receiver) =>
        MisuseBuild.AssertErrorAsync(GrainWith(body), "ACTOR055", $"the delegate of {receiver} can run after the turn");

    [Theory]
    [InlineData("StartTimer(TimeSpan.Zero, TimeSpan.MaxValue, () => State.Count++);")]
    [InlineData("StartTimer(TimeSpan.Zero, TimeSpan.MaxValue, Flush);")]
    [InlineData("_ = Task.Run(() => { StartTimer(TimeSpan.Zero, TimeSpan.MaxValue, Increment); });")]
    [InlineData("await Task.Run(() => State.Count++);")]
    [InlineData("await (_task = Task.Run(Increment));")]
    [InlineData("var task = Task.Run(Increment); await task;")]
    [InlineData("await Task.WhenAll(Task.Delay(1).ContinueWith(done => State.Count++, TaskScheduler.FromCurrentSynchronizationContext()));")]
    [InlineData("var thread = new Thread(Increment); thread.Start(); thread.Join();")]
    [InlineData("var count = State.Count; _ = Task.Run(() => _field = count);")]
    [InlineData("var self = this.AsReference<ITally>(); _ = Task.Run(() => self.Run(true));")]
    public async Task Other_delegates_are_not_reported(string body) => Assert.Empty(await MisuseBuild.RunAsync(GrainWith(body)));

    [Theory]
    [InlineData("RunInBackground(async work => { await Task.Delay(1); State.Count++; });")]
    [InlineData("RunInBackground(async work => State.Count = await work.RunTurnAsync(() => State.Count + 1));")]
    [InlineData("RunInBackground(work => Flush());")]
    [InlineData("async Task Work(BackgroundWork work) => State.Items.Clear(); RunInBackground(Work);")]
    public Task A_change_in_background_work_needs_a_turn(string body) =>
        MisuseBuild.AssertErrorAsync(GrainWith(body), "ACTOR055", "Make the change inside work.RunTurnAsync");

    [Theory]
    [InlineData("RunInBackground(async work => await work.RunTurnAsync(() => State.Count++));")]
    [InlineData("RunInBackground(work => work.RunTurnAsync(Increment));")]
    [InlineData("Task Work(BackgroundWork work) => work.RunTurnAsync(() => Increment()); RunInBackground(Work);")]
    public async Task A_turn_of_background_work_can_change_the_state(string body) => Assert.Empty(await MisuseBuild.RunAsync(GrainWith(body)));

    [Theory]
    [InlineData("public TallyGrain() => State.Count = 1;")]
    [InlineData("public TallyGrain() { State = new(); }")]
    [InlineData("public TallyGrain() { Increment(); }")]
    [InlineData("public TallyGrain(List<int> items) { items.ForEach(item => State.Items.Add(item)); }")]
    public Task A_change_in_a_constructor_is_reported(string member) =>
        MisuseBuild.AssertErrorAsync(GrainWithMember(member), "ACTOR063", "Make the change in OnActivateAsync");

    [Theory]
    [InlineData("public TallyGrain() { _field = State.Count; }")]
    [InlineData("public TallyGrain() { OnEvent<string>(text => { State.Count++; }); }")]
    [InlineData("public TallyGrain() { StartTimer(TimeSpan.Zero, TimeSpan.MaxValue, Increment); }")]
    [InlineData("readonly List<Action> _commands = []; public TallyGrain() { _commands.Add(() => State.Count++); _commands.Add(Increment); }")]
    [InlineData("readonly Action _command; public TallyGrain() { _command = () => State.Count++; }")]
    [InlineData("public void Dispose() => State.Count++;")]
    public async Task Other_members_are_not_reported(string member) => Assert.Empty(await MisuseBuild.RunAsync(GrainWithMember(member)));

    [Theory]
    [InlineData("IDisposable", "public void Dispose() => State.Count++;", "Dispose")]
    [InlineData("IDisposable", "void IDisposable.Dispose() => Increment();", "Dispose")]
    [InlineData("IAsyncDisposable", "public async ValueTask DisposeAsync() => await Flush();", "DisposeAsync")]
    public Task A_change_during_disposal_is_reported(string contract, string member, string method) =>
        MisuseBuild.AssertErrorAsync(GrainWithMember(member, contract), "ACTOR064", $"because {method} runs after the activation has ended");

    [Theory]
    [InlineData("State.Cache.Clear();", false)]
    [InlineData("State.Hits = 0;", false)]
    [InlineData("State.View.Clear();", true)]
    public async Task A_change_to_a_member_that_is_never_stored_is_not_reported(string change, bool isStored) =>
        Assert.Equal(isStored ? ["ACTOR054"] : [], (await MisuseBuild.RunAsync(GrainWith("", change))).Select(found => found.Id));

    [Fact]
    public async Task Dispose_can_read_the_state() =>
        Assert.Empty(await MisuseBuild.RunAsync(GrainWithMember("public void Dispose() => _field = State.Count;", "IDisposable")));

    [Fact]
    public async Task Another_property_that_is_named_State_is_not_reported() => Assert.Empty(await MisuseBuild.RunAsync(
        "class Session : InMemoryGrain { int State { get; set; } void Fail() { State++; throw new Exception(); } }"));

    static string GrainWithMember(string member, string contract = "ITally") =>
        GrainWith("") + $"partial class TallyGrain : {contract} {{ {member} }}";

    static string GrainWith(string body, string deactivation = "") => $$"""
        using System.Threading;
        public interface ITally : IGrain { Task Run(bool flag); }
        public class Tally
        {
            public int Count { get; set; }
            public List<int> Items { get; set; } = [];
            [JsonIgnore] public List<int> Cache { get; } = [];
            [JsonIgnore] public List<int> View => Items;
            [NonSerialized] public int Hits;
            public System.Collections.Immutable.ImmutableList<int> Frozen { get; set; } = [];
        }
        partial class TallyGrain : Grain<Tally>, ITally
        {
            int _field;
            Task? _task;
            void Increment() => State.Count++;
            async Task Flush() { await Task.Delay(1); Increment(); }
            Exception Keep() { KeepChanges(); return new Exception(); }
            public async Task Run(bool flag) { {{body}} }
            protected override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken ct) { {{deactivation}} }
        }
        """;
}
