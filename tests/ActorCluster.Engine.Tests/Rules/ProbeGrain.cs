using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>Has a method for each way to run a handler. A script is the number of a handler's body, which the test supplies.</summary>
[Grain(ProbeGrain.KindName)]
public interface IProbe : IGrain
{
    Task Plain(int script);

    Task Cancelable(int script, CancellationToken ct);

    [GrainTimeout(3)]
    Task Hurried(int script);

    [ReadOnly]
    Task Reading(int script);

    [ReadOnly]
    [GrainTimeout(60)]
    Task ReadingSlowly(int script);

    [Reentrant]
    Task Interleaved(int script);

    [Reentrant]
    [GrainTimeout(60)]
    Task InterleavedSlowly(int script);

    [GroupCommit]
    Task Batched(int script, CancellationToken ct = default);

    [Transaction]
    Task Transactional(int script);

    [OneWay]
    Task OneWay(int script);

    IAsyncEnumerable<int> Streaming(int script);

    Task Add(int cents);

    [ReadOnly]
    Task<int> Balance();

    Task<int> UnmarkedBalance();
}

public sealed class Money
{
    public int Cents { get; set; }

    public string Note { get; set; } = "";
}

/// <summary>Gives scripts the protected members of a grain.</summary>
public sealed class ProbeGrain(IReadOnlyList<Func<ProbeGrain, Task>> scripts, TimeProvider time) : Grain<Money>, IProbe
{
    public const string KindName = "subject";

    public new Money State => base.State;

    public new IGrainCaller Grains => base.Grains;

    public new IReadOnlyList<GrainReminder> Reminders => base.Reminders;

    public DurableDictionary<string, Money> Rows => GetDictionary<string, Money>("rows");

    public DurableList<Money> List => GetList<Money>("list");

    public IProbe Probe(string identity) => Grains.Probe(identity);

    public Task Delay(int ms, CancellationToken ct = default) => Task.Delay(TimeSpan.FromMilliseconds(ms), time, ct);

    public new DateTimeOffset Now => base.Now;

    public new void DeleteState() => base.DeleteState();

    public void RemindEvery(int ms, Func<IProbe, Task> call) => RemindEvery("probe", TimeSpan.FromMilliseconds(ms), me => call(me.Probe(Identity)));

    public new void Send(Action<IGrainCaller> call) => base.Send(call);

    public void Remind(int ms, Func<IProbe, Task> call) => Remind("probe", TimeSpan.FromMilliseconds(ms), me => call(me.Probe(Identity)));

    public void RemindAt(DateTimeOffset at, Func<IProbe, Task> call) => RemindAt("probe", at, me => call(me.Probe(Identity)));

    public IDisposable StartTimer(int ms, Func<IProbe, Task> call) =>
        StartTimer(TimeSpan.FromMilliseconds(ms), Timeout.InfiniteTimeSpan, me => call(me.Probe(Identity)));

    public IDisposable StartTicks(int ms, Func<Task> tick) => StartTimer(TimeSpan.FromMilliseconds(ms), TimeSpan.FromMilliseconds(ms), tick);

    public IDisposable StartTick(int ms, Action tick) => StartTimer(TimeSpan.FromMilliseconds(ms), Timeout.InfiniteTimeSpan, tick);

    public new void RunInBackground(Func<BackgroundWork, Task> work) => base.RunInBackground(work);

    public new Task<bool> WaitUntilAsync(Func<bool> condition) => base.WaitUntilAsync(condition);

    public new void KeepChanges() => base.KeepChanges();

    public new void DeactivateOnIdle() => base.DeactivateOnIdle();

    public new void DelayDeactivation(TimeSpan delay) => base.DelayDeactivation(delay);

    public Task Plain(int script) => scripts[script](this);

    public Task Cancelable(int script, CancellationToken ct) => scripts[script](this);

    public Task Hurried(int script) => scripts[script](this);

    public Task Reading(int script) => scripts[script](this);

    public Task ReadingSlowly(int script) => scripts[script](this);

    public Task Interleaved(int script) => scripts[script](this);

    public Task InterleavedSlowly(int script) => scripts[script](this);

    public Task Batched(int script, CancellationToken ct = default) => scripts[script](this);

    public Task Transactional(int script) => scripts[script](this);

    public Task OneWay(int script) => scripts[script](this);

    public async IAsyncEnumerable<int> Streaming(int script)
    {
        await scripts[script](this);
        yield return 0;
    }

    public Task Add(int cents)
    {
        State.Cents += cents;
        return Task.CompletedTask;
    }

    public Task<int> Balance() => Task.FromResult(State.Cents);

    public Task<int> UnmarkedBalance() => Task.FromResult(State.Cents);
}
