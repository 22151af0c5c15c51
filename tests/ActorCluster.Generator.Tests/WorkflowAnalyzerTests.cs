namespace ActorCluster.Generator.Tests;

/// <summary>Tests the diagnostics for workflow code.</summary>
public sealed class WorkflowAnalyzerTests
{
    const string Paid = "static readonly List<string> s_paid = [];";

    [Theory]
    [InlineData("_ = DateTime.UtcNow;", "DateTime.UtcNow reads the clock. Use flow.Now.")]
    [InlineData("TimeProvider.System.GetUtcNow();", "flow.Now")]
    [InlineData("Guid.NewGuid();", "flow.NewGuid()")]
    [InlineData("flow.Logger.LogInformation(\"{Id}\", name = Guid.NewGuid().ToString());", "flow.NewGuid()")]
    [InlineData("new Random().Next();", "new Random is random")]
    [InlineData("Environment.GetEnvironmentVariable(name);", "flow.Step")]
    [InlineData("await System.IO.File.ReadAllTextAsync(name);", "flow.Step")]
    [InlineData("new System.IO.StreamReader(name);", "flow.Step")]
    [InlineData("RequestContext.Set(name, name);", "in the input")]
    [InlineData("await Task.Delay(1);", "flow.Delay")]
    [InlineData("Thread.Sleep(1);", "flow.Delay")]
    [InlineData("await Task.Run(() => cards.Charge(1));", "Task.Run leaves")]
    [InlineData("await Task.Factory.StartNew(() => 1);", "flow.Step")]
    [InlineData("await cards.Charge(1);", "flow.Step")]
    [InlineData("await Task.WhenAll(items.Select(item => cards.Charge(item)));", "flow.Step")]
    [InlineData("await foreach (var charge in cards.List()) { }", "flow.Step")]
    [InlineData("await new System.Net.Http.HttpClient().GetAsync(name);", "flow.Step")]
    [InlineData("await grains.Shelf(name).Take();", "flow.Call")]
    [InlineData("await grains.Workflow<Order>(name).StartAsync(name);", "not recorded")]
    [InlineData("await Pay(flow).ConfigureAwait(false);", "Remove it")]
    [InlineData("await flow.Delay(Day).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);", "Remove it")]
    [InlineData("await foreach (var done in Task.WhenEach(tasks)) { }", "Task.WhenAny")]
    [InlineData("Parallel.ForEach(items, item => { });", "Task.WhenAll")]
    [InlineData("await Pay(flow).ContinueWith(done => 1);", "Await the task")]
    [InlineData("await Pay(flow).WaitAsync(Day);", "flow.Delay")]
    [InlineData("await new SemaphoreSlim(1).WaitAsync(Day);", "without arguments")]
    [InlineData("new CancellationTokenSource(Day);", "flow.Delay")]
    [InlineData("new CancellationTokenSource().CancelAfter(1);", "flow.Delay")]
    [InlineData("await new CancellationTokenSource().CancelAsync();", "Use Cancel.")]
    [InlineData("Pay(flow).Wait();", "Use await")]
    [InlineData("total = name.GetHashCode();", "differs between processes")]
    [InlineData("total = (name, 1).GetHashCode();", "differs between processes")]
    [InlineData("total = StringComparer.Ordinal.GetHashCode(name);", "differs between processes")]
    [InlineData("total = HashCode.Combine(1, 2);", "differs between processes")]
    public Task Nondeterministic_code_is_reported_with_its_fix(string body, string text) =>
        MisuseBuild.AssertErrorAsync(WorkflowWith(body), "ACTOR056", text);

    [Theory]
    [InlineData("_ = Pay(flow).Result;")]
    [InlineData("Pay(flow).GetAwaiter().GetResult();")]
    [InlineData("Pay(flow).ConfigureAwait(true).GetAwaiter().GetResult();")]
    [InlineData("var pay = Pay(flow); total = pay.Result;")]
    [InlineData("var pay = Pay(flow); await flow.Delay(Day); total = pay.GetAwaiter().GetResult(); await pay;")]
    [InlineData("var pay = Pay(flow); await await Task.WhenAny(pay, flow.Delay(Day)); total = pay.Result;")]
    [InlineData("tasks.Add(Pay(flow)); await flow.Delay(Day); total = tasks.Sum(task => task.Result);")]
    [InlineData("tasks.Add(Pay(flow)); foreach (var task in tasks) total += task.Result;")]
    [InlineData("total = new TaskCompletionSource<int>().Task.Result;")]
    public Task Reading_a_task_that_may_be_open_is_a_warning(string body) =>
        MisuseBuild.AssertWarningAsync(WorkflowWith(body), "ACTOR056", "Use await");

    [Theory]
    [InlineData("total = Rate;", "public static int Rate { get; set; } public static void Configure(int rate) => Rate = rate;")]
    [InlineData("name = Region;", "static readonly string Region = Environment.GetEnvironmentVariable(\"REGION\");")]
    public Task A_static_setting_is_a_warning(string body, string members) =>
        MisuseBuild.AssertWarningAsync(WorkflowWith(body, members), "ACTOR056", "flow.Step");

    [Theory]
    [InlineData("First();", "void First() => Second(); void Second() { First(); _ = DateTime.Now; }")]
    [InlineData("_ = Today;", "DateTime Today => DateTime.Today;")]
    [InlineData("_ = _start;", "readonly DateTime _start = DateTime.Now;")]
    [InlineData("items.ForEach(Stamp);", "void Stamp<T>(T item) => _ = DateTime.Now;")]
    [InlineData("DateTime Local() => DateTime.Now; Local();", "")]
    [InlineData("var now = () => DateTime.Now; now();", "")]
    [InlineData("await flow.Step($\"{DateTime.Now}\", _ => cards.Charge(1));", "")]
    [InlineData("await flow.Step(name, _ => Both(flow)); await Both(flow);", "async Task Both(WorkflowContext flow) => _ = DateTime.Now;")]
    [InlineData("", "static class Other { static DateTime Help(WorkflowContext flow) => DateTime.Now; }")]
    [InlineData("", "Func<WorkflowContext, DateTime> _code = flow => DateTime.Now;")]
    public Task The_code_that_a_workflow_reaches_is_checked(string body, string members) =>
        MisuseBuild.AssertErrorAsync(WorkflowWith(body, members), "ACTOR056", "flow.Now");

    [Theory]
    [InlineData("await flow.Step(name, async _ => { await Task.Delay(1).ConfigureAwait(false); return DateTime.Now; });", "")]
    [InlineData("await flow.Call(name, to => to.Shelf(flow.Id).Take());", "")]
    [InlineData("await flow.Step(name, Work);", "Task Work(StepContext step) => Task.Delay(1);")]
    [InlineData("await flow.Step(name, _ => Work(flow));", "Task Work(WorkflowContext flow) => cards.Charge(flow.Id.Length);")]
    [InlineData("Task Work() => Task.Delay(1); await flow.Step(name, _ => Work());", "")]
    [InlineData("Func<StepContext, Task> work = _ => Task.Delay(1); await flow.Step(name, work);", "")]
    [InlineData("await Wrap(flow, () => cards.Charge(1));", "Task Wrap(WorkflowContext flow, Func<Task> work) => flow.Step(\"a\", _ => work());")]
    [InlineData("var undo = new Stack<Func<StepContext, Task>>(); undo.Push(_ => cards.Charge(1)); await flow.Step(name, undo.Pop());", "")]
    [InlineData("_ = new StepOptions { RetryWhen = _ => DateTime.Now.Hour > 1 };", "DateTime Unused() => DateTime.Now;")]
    [InlineData("await new Helper(flow).Wait();", "class Helper(WorkflowContext flow) { public Task Wait() => flow.Delay(Day); }")]
    [InlineData("await _saga.Undo();", "Saga _saga = new(); class Saga { public void Add(Func<Task> undo) { } public async Task Undo() { } }")]
    [InlineData("await Other.Both(tasks);", "static class Other { public static Task Both(IEnumerable<Task> all) => Task.WhenAll(all); }")]
    public async Task Steps_and_helpers_are_not_reported(string body, string members) =>
        Assert.Empty(await MisuseBuild.RunAsync(WorkflowWith(body, members)));

    [Theory]
    [InlineData("await flow.Step(name, async _ => { total = await cards.Charge(1); });", "changes 'total'")]
    [InlineData("await flow.Call(name, async to => items.Add(await to.Shelf(name).Take()));", "changes 'items'")]
    [InlineData("await flow.Step(name, async _ => items[0]++);", "changes 'items'")]
    [InlineData("await flow.Step(name, async _ => _seen.Clear());", "changes '_seen'")]
    [InlineData("await flow.Step(name, async step => (name, _) = (\"\", 1));", "changes 'name'")]
    [InlineData("await flow.Step(name, async _ => Interlocked.Increment(ref total));", "changes 'total'")]
    [InlineData("await flow.Step(name, Count); await flow.Step(name, step => Count(step));", "changes '_count'")]
    [InlineData("Func<StepContext, Task> work = async _ => total++; await flow.Step(name, work);", "changes 'total'")]
    [InlineData("await flow.Step(name, _ => flow.Delay(Day));", "uses WorkflowContext.Delay")]
    [InlineData("await flow.Step(name, async _ => flow.NewGuid());", "uses WorkflowContext.NewGuid")]
    [InlineData("await flow.Step(name, _ => Pay(flow));", "uses WorkflowContext.Step")]
    [InlineData("for (var i = 0; i < 3; i++) tasks.Add(flow.Step(name, _ => cards.Charge(i)));", "has changed 'i'")]
    [InlineData("for (var i = 0; i < 3; i++) { tasks.Add(flow.Step(name, _ => cards.Charge(i))); await flow.Delay(Day); }", "has changed 'i'")]
    [InlineData("while (total < 3) { tasks.Add(flow.Step(name, _ => cards.Charge(total))); total++; }", "has changed 'total'")]
    [InlineData("do tasks.Add(flow.Step(name, _ => cards.Charge(total))); while (++total < 3);", "has changed 'total'")]
    [InlineData("foreach (var c in name) { items = [c]; tasks.Add(flow.Step(name, _ => cards.Charge(items[0]))); }", "has changed 'items'")]
    [InlineData("var charge = flow.Step(name, _ => cards.Charge(items.Count)); items.Clear(); await charge;", "has changed 'items'")]
    public Task A_step_that_shares_state_is_reported(string body, string text) =>
        MisuseBuild.AssertErrorAsync(WorkflowWith(body), "ACTOR057", text);

    [Theory]
    [InlineData("await flow.Step(name, _ => cards.Charge(1));")]
    [InlineData("var taken = await flow.Call($\"take {name}\", to => to.Shelf(name).Take(), CancellationToken.None); return taken;")]
    [InlineData("total = await flow.Step(name, _ => cards.Charge(1), new() { Timeout = TimeSpan.FromSeconds(1) });")]
    [InlineData("await Task.WhenAll(flow.Child<Order>().RunAsync(name), flow.Delay(Day));")]
    public Task A_catch_of_the_original_exception_is_reported(string body) => MisuseBuild.AssertErrorAsync(
        WorkflowWith($"try {{ {body} }} catch (TimeoutException) {{ return 1; }}"), "ACTOR058", "e.Error.Is<TimeoutException>()");

    [Theory]
    [InlineData("await flow.Delay(Day);", "")]
    [InlineData("await flow.Delay(Day);", "(Exception)")]
    [InlineData("await flow.Delay(Day);", "(OperationCanceledException)")]
    [InlineData("await flow.Step(name, _ => cards.Charge(1));", "(WorkflowOperationException)")]
    [InlineData("await flow.Child<Order>().RunAsync(name);", "(ArgumentException)")]
    [InlineData("await flow.Delay(TimeSpan.Parse(name));", "(FormatException)")]
    [InlineData("await flow.Delay(Day); throw new TimeoutException();", "(TimeoutException)")]
    [InlineData("await flow.Delay(Day); await Task.WhenAll(tasks);", "(TimeoutException)")]
    [InlineData("total = items[await flow.Step(name, _ => cards.Charge(1))];", "(ArgumentOutOfRangeException)")]
    public async Task A_catch_that_can_match_is_not_reported(string body, string clause) =>
        Assert.Empty(await MisuseBuild.RunAsync(WorkflowWith($"try {{ {body} }} catch {clause} {{ return 1; }}")));

    [Theory]
    [InlineData("ImmutableDictionary<string, int>", "foreach (var (key, cents) in hashed) await flow.Step(key, _ => cards.Charge(cents));")]
    [InlineData("IImmutableDictionary<string, int>", "foreach (var key in hashed.Keys) await Pay(flow);")]
    [InlineData("ImmutableDictionary<Uri, int>.Builder", "foreach (var cents in hashed.Values) items.Add(cents);")]
    [InlineData("ImmutableHashSet<string>", "await Task.WhenAll(hashed.Select(key => Pay(flow)));")]
    [InlineData("ImmutableHashSet<string>", "await Task.WhenAll(hashed.Select(key => Pay(flow)).OrderBy(task => 1));")]
    [InlineData("ImmutableHashSet<string>", "var keys = hashed.Where(key => key != name).ToList(); name = keys[0];")]
    [InlineData("ImmutableHashSet<string>", "string[] keys = [.. hashed]; name = keys[0];")]
    [InlineData("ImmutableHashSet<string>", "foreach (var key in new List<string>(hashed)) await Pay(flow);")]
    [InlineData("ImmutableHashSet<string>", "foreach (var key in hashed) name += key;")]
    [InlineData("ImmutableHashSet<string>", "foreach (var key in from one in hashed select one) await Pay(flow);")]
    [InlineData("ConcurrentDictionary<int, int>", "total = hashed.First().Value;")]
    [InlineData("System.Collections.Hashtable", "foreach (var key in hashed.Keys) await Pay(flow);")]
    [InlineData("FrozenDictionary<string, int>", "total = hashed.Values[0];")]
    [InlineData("FrozenSet<string>", "name = string.Join(',', hashed);")]
    public Task Code_that_depends_on_the_order_of_hash_codes_is_reported(string type, string body) =>
        MisuseBuild.AssertErrorAsync(WorkflowWith($"{type} hashed = null!; {body}"), "ACTOR056", "Sort it first");

    [Theory]
    [InlineData("ImmutableDictionary<string, int>", "foreach (var pair in hashed.OrderBy(pair => pair.Key)) await Pay(flow);")]
    [InlineData("ImmutableDictionary<string, int>", "total = hashed.Values.Where(cents => cents > 0).Sum() + hashed.Count + hashed[name];")]
    [InlineData("ImmutableDictionary<string, int>", "foreach (var (key, cents) in hashed) if (key != name) total += cents;")]
    [InlineData("ImmutableDictionary<string, int>", "var keys = hashed.Keys.ToList(); keys.Sort(); foreach (var key in keys) await Pay(flow);")]
    [InlineData("ImmutableDictionary<string, int>", "hashed = hashed.SetItem(name, 1); total = hashed.GetValueOrDefault(name);")]
    [InlineData("ImmutableDictionary<string, int>", "await flow.Step(name, _ => cards.Charge(hashed.First().Value));")]
    [InlineData("ImmutableDictionary<int, int>", "foreach (var pair in hashed) await Pay(flow);")]
    [InlineData("ImmutableSortedSet<string>", "foreach (var key in hashed) await Pay(flow);")]
    [InlineData("ImmutableHashSet<string>", "foreach (var key in new SortedSet<string>(hashed)) await Pay(flow);")]
    [InlineData("ImmutableHashSet<string>", "hashed = hashed.Union(hashed.Where(key => key != name)); var copy = hashed;")]
    [InlineData("FrozenSet<string>", "if (hashed is not null && hashed.Contains(name) && hashed.Any(key => key == name)) await Pay(flow);")]
    public async Task Code_that_does_not_depend_on_that_order_is_not_reported(string type, string body) =>
        Assert.Empty(await MisuseBuild.RunAsync(WorkflowWith($"{type} hashed = null!; {body}")));

    [Theory]
    [InlineData("_ = flow.Step(name, _ => cards.Charge(1));", "WorkflowContext.Step")]
    [InlineData("flow.Delay(Day);", "WorkflowContext.Delay")]
    [InlineData("_ = flow.Child<Order>().RunAsync(name);", "RunAsync")]
    [InlineData("items.ForEach(item => flow.Call(name, to => to.Shelf(name).Take()));", "WorkflowContext.Call")]
    [InlineData("_ = Pay(flow);", "Order.Pay")]
    [InlineData("async Task Local() => await Pay(flow); _ = Local();", "Local")]
    public Task A_discarded_operation_is_reported(string body, string text) =>
        MisuseBuild.AssertErrorAsync(WorkflowWith(body), "ACTOR065", text);

    [Theory]
    [InlineData("await Pay(flow);")]
    [InlineData("for (var i = 0; i < 2; i++) { await next; next = flow.WaitForSignal<Uri>(); await Pay(flow); }")]
    [InlineData("while (true) { await next; next = flow.WaitForSignal<Uri>(); if (await Pay(flow) > 0) break; }")]
    public Task A_wait_that_the_method_may_never_read_is_reported(string body) =>
        MisuseBuild.AssertErrorAsync(WorkflowWith($"var next = flow.WaitForSignal<Uri>(); {body}"), "ACTOR066", "'next'");

    [Theory]
    [InlineData("while (!next.IsCompleted) await Pay(flow);")]
    [InlineData("while (await next is not null) { next = flow.WaitForSignal<Uri>(); await Pay(flow); }")]
    [InlineData("while (true) { if (await next is null) break; next = flow.WaitForSignal<Uri>(); await Pay(flow); }")]
    [InlineData("for (var i = 0; i < 2; i++) { await next; next = flow.WaitForSignal<Uri>(); await Pay(flow); } await next;")]
    [InlineData("Task Read() => next; await Read(); next = flow.WaitForSignal<Uri>(); await Pay(flow); await Read();")]
    public async Task A_wait_that_is_read_later_is_not_reported(string body) =>
        Assert.Empty(await MisuseBuild.RunAsync(WorkflowWith($"var next = flow.WaitForSignal<Uri>(); {body}")));

    [Theory]
    [InlineData("await Task.WhenAny(Listen(flow), flow.Delay(Day));", "keeps waiting")]
    [InlineData("await Task.WhenAny(new Task[] { Listen(flow), flow.Delay(Day) });", "keeps waiting")]
    [InlineData("while (total < 3) { var wait = Listen(flow); await Task.WhenAny(wait, Pay(flow)); }", "keeps waiting")]
    [InlineData("var wait = flow.WaitForSignal<string>(); if (await Task.WhenAny(wait, flow.Delay(Day)) == wait) total++;", "Await the winner")]
    [InlineData("var pay = Pay(flow); var first = await Task.WhenAny(pay, flow.Delay(Day)); if (first != pay) total++;", "Await the winner")]
    public Task A_race_that_loses_an_outcome_is_reported(string body, string text) =>
        MisuseBuild.AssertErrorAsync(WorkflowWith(body), "ACTOR059", text);

    [Fact]
    public Task A_finally_block_that_ContinueAsNew_skips_is_reported() => MisuseBuild.AssertErrorAsync(
        WorkflowWith("try { await flow.ContinueAsNew(this, name); } finally { total++; }"), "ACTOR058", "finally");

    [Theory]
    [InlineData("_ = (flow.Now, flow.NewGuid(), new Random(1).Next(), Environment.NewLine, nameof(DateTime.Now));")]
    [InlineData("await Task.Yield(); await Task.FromResult(1); await Task.CompletedTask; await new SemaphoreSlim(1).WaitAsync();")]
    [InlineData("await await Task.WhenAny(tasks); await tasks.First(); await Pay(flow).ConfigureAwait(true);")]
    [InlineData("await Task.WhenAll(tasks); total = tasks.Sum(task => task.Result) + tasks.First().Result;")]
    [InlineData("await Task.WhenAll(items.Select(async item => total += await flow.Step(name, _ => cards.Charge(item))));")]
    [InlineData("using var stop = new CancellationTokenSource(); await Pay(flow).WaitAsync(stop.Token); stop.Cancel();")]
    [InlineData("var undo = new List<Func<Task>> { () => Pay(flow) }; foreach (var action in undo) await action();")]
    [InlineData("return await flow.ContinueAsNew(this, name);")]
    [InlineData("await flow.Step(name, async _ => { var own = new List<int> { 1 }; items.ForEach(item => own.Add(item++)); });")]
    [InlineData("await flow.Step(name, async _ => (new { Sum = total }, new StepOptions { MaxAttempts = 1 } with { Timeout = Day }));")]
    [InlineData("await flow.Step(name, async _ => int.TryParse(name, out var parsed));")]
    [InlineData("await flow.Step(name, async _ => cards.Blocked.Add(name));")]
    [InlineData("for (var i = 0; i < 3; i++) await flow.Step(name, _ => cards.Charge(i));")]
    [InlineData("for (var i = 0; i < 3; i++) { var charge = flow.Step(name, _ => cards.Charge(i)); await Task.WhenAll(charge, Pay(flow)); }")]
    [InlineData("for (int i = 0, n = 3; i < n; i++) { var copy = i; tasks.Add(flow.Step($\"{i}\", _ => cards.Charge(copy + n))); }")]
    [InlineData("foreach (var item in items) tasks.Add(flow.Step(name, _ => cards.Charge(item)));")]
    [InlineData("var race = new CancellationTokenSource(); await Task.WhenAny(Pay(flow), flow.WaitForSignal<Uri>(race.Token)); race.Cancel();")]
    [InlineData("var pay = Pay(flow); if (await Task.WhenAny(pay, flow.Delay(Day)) == pay) total = await pay;")]
    [InlineData("var wait = flow.WaitForSignal<Uri>(); while (await Task.WhenAny(wait, flow.Delay(Day)) != wait) await Pay(flow); await wait;")]
    [InlineData("while (total < 3) total += await flow.Step(name, _ => cards.Charge(total));")]
    [InlineData("while (total++ < 3) { var copy = total; copy++; tasks.Add(flow.Step(name, _ => cards.Charge(copy))); }")]
    [InlineData("var charge = flow.Step(name, _ => cards.Charge(total)); total = await charge; total++;")]
    [InlineData("try { await Pay(flow); } finally { await flow.Delay(Day, CancellationToken.None); } await flow.ContinueAsNew(this, name);")]
    [InlineData("var signal = flow.WaitForSignal<string>(); await Task.WhenAny(signal, Pay(flow)); await signal;")]
    [InlineData("await Task.WhenAll(flow.WaitForSignal<string>(), Pay(flow));")]
    [InlineData("await Task.WhenAny(flow.WaitForSignal<string>(), flow.Delay(Day));")]
    [InlineData("var listening = Listen(flow); await Task.WhenAny(listening, Pay(flow)); await listening;")]
    [InlineData("var pay = Pay(flow); await Task.WhenAll(pay, flow.Delay(Day)); total = pay.Result;")]
    [InlineData("var pay = Pay(flow); tasks.Add(pay); await Task.WhenAll(tasks); total = pay.Result;")]
    [InlineData("var pay = Pay(flow); await flow.Delay(Day); if (pay.IsCompleted) total = pay.Result;")]
    [InlineData("var pay = Pay(flow); if (await Task.WhenAny(pay, flow.Delay(Day)) == pay) total = pay.Result;")]
    [InlineData("var first = await Task.WhenAny(tasks); total = first.Result + Task.FromResult(1).Result;")]
    [InlineData("total = tasks.Where(task => task.IsCompletedSuccessfully).Sum(task => task.Result);")]
    [InlineData("flow.Logger.LogInformation(\"{Time} on {Machine}\", DateTime.UtcNow.ToString(\"O\"), Environment.MachineName);")]
    [InlineData("total = total.GetHashCode() + flow.NewGuid().GetHashCode();")]
    public async Task Correct_code_is_not_reported(string body) => Assert.Empty(await MisuseBuild.RunAsync(WorkflowWith(body)));

    [Theory]
    [InlineData("total = ++s_number;", "static int s_number;")]
    [InlineData("await flow.Step(name, _ => { s_paid.Add(name); return Task.CompletedTask; }); total = s_paid.Count;", Paid)]
    [InlineData("await flow.Step(name, async _ => s_last = await cards.Charge(1)); total = s_last;", "static int s_last;")]
    [InlineData("total = Numbers.Last;", "static class Numbers { public static int Last; public static void Next() => Last++; }")]
    [InlineData("total = s_paid.Count;", Paid + " class Till { void Pay() => s_paid.Add(\"ann\"); }")]
    public Task A_static_member_that_changes_is_reported(string body, string members) =>
        MisuseBuild.AssertErrorAsync(WorkflowWith(body, members), "ACTOR056", "is static and changes");

    [Theory]
    [InlineData("await flow.Step(name, _ => { s_paid.Add(name); return Task.FromResult(s_paid.Count); });", Paid)]
    [InlineData("total = s_paid.Count;", Paid + " static Order() => s_paid.Add(\"free\");")]
    [InlineData("total = s_paid.Count;", Paid + " static void Main() => s_paid.Add(\"free\");")]
    [InlineData("total = (s_names ??= [\"a\"]).Length;", "static string[] s_names;")]
    public async Task A_static_member_that_is_constant_or_serves_only_steps_is_not_reported(string body, string members) =>
        Assert.Empty(await MisuseBuild.RunAsync(WorkflowWith(body, members)));

    [Theory]
    [InlineData("await Pay(flow); total = cards.Blocked.Count;")]
    [InlineData("await Pay(flow); total = cards.LastReceipt();")]
    public Task A_synchronous_read_of_a_service_is_a_warning(string body) =>
        MisuseBuild.AssertWarningAsync(WorkflowWith(body), "ACTOR056", "is not recorded in the history. Move it into flow.Step.");

    [Theory]
    [InlineData("total = prices.Of(name);")]
    [InlineData("total = await flow.Step(name, _ => Task.FromResult(cards.LastReceipt()));")]
    public async Task A_service_without_asynchronous_methods_or_in_a_step_is_not_reported(string body) =>
        Assert.Empty(await MisuseBuild.RunAsync(WorkflowWith(body)));

    [Theory]
    [InlineData("[NonSerialized] string _token;", "_token ??= name")]
    [InlineData("[field: NonSerialized] string Token { get; set; }", "Token ??= name")]
    [InlineData("ICards _cards = cards;", "_cards.Blocked.Add(name)")]
    [InlineData("ICards _cards; Order(ICards other) : this(other, null!, null!) => _cards = other;", "_cards.Blocked.Add(name)")]
    [InlineData("static int s_calls;", "Interlocked.Increment(ref s_calls)")]
    public async Task A_step_can_change_what_is_not_data_of_its_instance(string members, string change) =>
        Assert.Empty(await MisuseBuild.RunAsync(WorkflowWith($"await flow.Step(name, async _ => {change});", members)));

    [Theory]
    [InlineData("new() { DiscardsChanges = true }", false)]
    [InlineData("Scratch", false)]
    [InlineData("new() { MaxAttempts = 1 }", true)]
    public async Task A_step_that_discards_its_changes_can_make_them(string options, bool isReported)
    {
        const string Scratch = "static readonly StepOptions Scratch = new() { DiscardsChanges = true };";
        var found = await MisuseBuild.RunAsync(WorkflowWith($"await flow.Step(name, async _ => items.Clear(), {options});", Scratch));
        Assert.Equal(isReported ? ["ACTOR057"] : [], found.ConvertAll(each => each.Id));
    }

    [Theory]
    [InlineData("feed.Seen += n => total += n; await flow.Step(name, _ => feed.Pump());", true)]
    [InlineData("feed.Seen += n => items.Add(n); await flow.Step(name, _ => feed.Pump());", true)]
    [InlineData("void Add(int n) => total += n; feed.Seen += Add; await flow.Step(name, _ => feed.Pump());", true)]
    [InlineData("feed.Seen += n => total += n; feed.Raise(); await flow.Step(name, _ => cards.Charge(1));", false)]
    [InlineData("feed.Seen += n => { var twice = n; twice += n; cards.Blocked.Add(name); }; await flow.Step(name, _ => feed.Pump());", false)]
    [InlineData("total = await flow.Step(name, async _ => { var sum = 0; feed.Seen += n => sum += n; await feed.Pump(); return sum; });", false)]
    public async Task A_handler_that_changes_a_variable_is_reported_if_a_step_can_raise_its_event(string body, bool isReported)
    {
        const string Feed = "class Feed { public event Action<int> Seen; public void Raise() => Seen(1); public Task Pump() => null; }";
        var found = await MisuseBuild.RunAsync(WorkflowWith($"var feed = new Feed(); {body}", Feed));
        Assert.Equal(isReported ? ["ACTOR079"] : [], found.ConvertAll(each => each.Id));
    }

    static string WorkflowWith(string body, string members = "") => $$"""
        using System.Collections.Concurrent;
        using System.Collections.Frozen;
        using System.Collections.Immutable;
        using System.Threading;
        using ActorCluster.Workflows;
        using Microsoft.Extensions.Logging;
        public interface IShelf : IGrain { Task<int> Take(); }
        interface ICards { List<string> Blocked { get; } Task<int> Charge(int cents); IAsyncEnumerable<int> List(); int LastReceipt(); }
        interface IPrices { int Of(string name); }
        class Order(ICards cards, IPrices prices, IGrainCaller grains) : Workflow<string, int>
        {
            static readonly TimeSpan Day = TimeSpan.FromDays(1);
            readonly List<int> _seen = [];
            int _count;
            async Task Count(StepContext step) => _count++;
            Task<int> Pay(WorkflowContext flow) => flow.Step("pay", _ => cards.Charge(1));
            async Task Listen(WorkflowContext flow) => _seen.Add((await flow.WaitForSignal<string>()).Length);
            {{members}}
            public override async Task<int> RunAsync(WorkflowContext flow, string name)
            {
                var (total, items, tasks) = (0, new List<int>(), new List<Task<int>>());
                {{body}}
                return total;
            }
        }
        """;
}
