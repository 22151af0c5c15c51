using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Model;

class JsonStepGrain<TState> : Grain<TState>, ISteps, ITransactionSteps, IReentrantSteps, IGuardedSteps where TState : class, IMarkState, new()
{
    readonly TimeProvider _time;

    public JsonStepGrain(TimeProvider time, Form form)
    {
        _time = time;
        OnEvents<Step>(form.Topic(), events => Interpreter.RunBatchAsync(events));
        OnEvent<PlainEvent>(published => (Task)Interpreter.RunAsync(published.Call));
        OnEvent<TransactionEvent>(OnTransactionEvent);
    }

    Interpreter Interpreter => new(Grains, _time, new(
        Send, Remind, StartTimer, StartTimer, StartTimer, Publish, Publish,
        GetDictionary<int, List<int>>, KeepChanges, DeactivateOnIdle, DelayDeactivation)
    {
        LoadState = () => State.Load(),
        SaveState = marks => State.Save(marks),
        Pad = padding => State.Pad(padding),
    });

    public Task<Observation[]> Plain(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Synchronous(Step call) => Task.FromResult(Interpreter.Run(call));

    public Task<Observation[]> View(Step call) => Interpreter.RunAsync(call);

    public Task Notify(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Transact(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Interleave(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Guarded(Step call) => Interpreter.RunAsync(call);

    [Transaction]
    Task OnTransactionEvent(TransactionEvent published) => Interpreter.RunAsync(published.Call);
}

class JsonStepGrain(TimeProvider time, Form form) : JsonStepGrain<JsonMarks>(time, form);

[Reentrant]
sealed class ReentrantStepGrain(TimeProvider time) : JsonStepGrain(time, Tests.Model.Form.Reentrant);

[GroupCommit]
sealed class BatchedStepGrain(TimeProvider time) : JsonStepGrain(time, Tests.Model.Form.Batched);

[KindOptions(IdleSeconds = 1)]
sealed class ShortLivedStepGrain(TimeProvider time) : JsonStepGrain(time, Tests.Model.Form.ShortLived);

sealed class OwnFilterStepGrain(TimeProvider time) : JsonStepGrain(time, Tests.Model.Form.OwnFilter), IIncomingGrainFilter
{
    public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) => new Forms.Guard().InvokeAsync(call, next);
}

sealed class EventSourcedStepGrain : EventSourcedGrain<ProtobufMarks>, ISteps, ITransactionSteps, IReentrantSteps
{
    readonly TimeProvider _time;

    public EventSourcedStepGrain(TimeProvider time)
    {
        _time = time;
        Apply<Padded>((state, padded) => state.Padding = padded.Padding);
        Apply<MarksReplaced>((state, replaced) =>
        {
            state.Marks.Clear();
            state.Marks.Add(replaced.Marks);
        });
        OnEvents<Step>(Tests.Model.Form.EventSourced.Topic(), events => Interpreter.RunBatchAsync(events));
        OnEvent<PlainEvent>(published => (Task)Interpreter.RunAsync(published.Call));
        OnEvent<TransactionEvent>(OnTransactionEvent);
    }

    Interpreter Interpreter => new(Grains, _time, new(
        Send, Remind, StartTimer, StartTimer, StartTimer, Publish, Publish,
        GetDictionary<int, List<int>>, KeepChanges, DeactivateOnIdle, DelayDeactivation)
    {
        LoadState = () => [.. State.Marks],
        SaveState = marks => Raise(new MarksReplaced { Marks = { marks } }),
        Pad = padding => Raise(new Padded { Padding = padding }),
    });

    public Task<Observation[]> Plain(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Synchronous(Step call) => Task.FromResult(Interpreter.Run(call));

    public Task<Observation[]> View(Step call) => Interpreter.RunAsync(call);

    public Task Notify(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Transact(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Interleave(Step call) => Interpreter.RunAsync(call);

    [Transaction]
    Task OnTransactionEvent(TransactionEvent published) => Interpreter.RunAsync(published.Call);
}

interface IMarksEvent;

sealed record MarksSet(List<int> Marks) : IMarksEvent;

sealed record PaddingSet(string Padding) : IMarksEvent;

sealed class JournaledStepGrain : EventSourcedGrain<JsonMarks, IMarksEvent>, IJournaledSteps, ISteps, ITransactionSteps, IReentrantSteps
{
    readonly TimeProvider _time;

    public JournaledStepGrain(TimeProvider time)
    {
        _time = time;
        OnEvents<Step>(Tests.Model.Form.Journaled.Topic(), events => Interpreter.RunBatchAsync(events));
        OnEvent<PlainEvent>(published => (Task)Interpreter.RunAsync(published.Call));
        OnEvent<TransactionEvent>(OnTransactionEvent);
    }

    Interpreter Interpreter => new(Grains, _time, new(
        Send, Remind, StartTimer, StartTimer, StartTimer, Publish, Publish,
        GetDictionary<int, List<int>>, KeepChanges, DeactivateOnIdle, DelayDeactivation)
    {
        LoadState = Replay,
        SaveState = marks => Raise(new MarksSet([.. marks])),
        Pad = padding => Raise(new PaddingSet(padding)),
    });

    public Task<Observation[]> Plain(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Synchronous(Step call) => Task.FromResult(Interpreter.Run(call));

    public Task<Observation[]> View(Step call) => Interpreter.RunAsync(call);

    public Task Notify(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Transact(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Interleave(Step call) => Interpreter.RunAsync(call);

    protected override JsonMarks Apply(JsonMarks state, IMarksEvent raised)
    {
        if (raised is MarksSet set) state.Marks = set.Marks;
        if (raised is PaddingSet padded) state.Padding = padded.Padding;
        return state;
    }

    /// <summary>Rebuilds the marks from the history, which must commit and roll back with the state.</summary>
    List<int> Replay()
    {
        var replayed = History.Select(past => past.Event).Aggregate(new JsonMarks(), Apply);
        Assert.Equal(State.Marks, replayed.Marks);
        return replayed.Marks;
    }

    [Transaction]
    Task OnTransactionEvent(TransactionEvent published) => Interpreter.RunAsync(published.Call);
}

sealed class InMemoryStepGrain : InMemoryGrain, ISteps, IReentrantSteps
{
    readonly TimeProvider _time;
    readonly JsonMarks _fields = new();

    public InMemoryStepGrain(TimeProvider time)
    {
        _time = time;
        OnEvents<Step>(Tests.Model.Form.InMemory.Topic(), events => Interpreter.RunBatchAsync(events));
        OnEvent<PlainEvent>(published => (Task)Interpreter.RunAsync(published.Call));
    }

    Interpreter Interpreter => new(Grains, _time, new(
        Send, Remind, StartTimer, StartTimer, StartTimer, Publish, Publish,
        GetDictionary<int, List<int>>, KeepChanges, DeactivateOnIdle, DelayDeactivation)
    {
        LoadState = () => _fields.Marks,
        Pad = padding => _fields.Padding = padding,
    });

    public Task<Observation[]> Plain(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Synchronous(Step call) => Task.FromResult(Interpreter.Run(call));

    public Task<Observation[]> View(Step call) => Interpreter.RunAsync(call);

    public Task Notify(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Interleave(Step call) => Interpreter.RunAsync(call);
}

[KindOptions(Workers = 1_000)]
sealed class WorkerStepGrain(TimeProvider time) : ReplicatedGrain<Empty>, ISteps, ITransactionSteps
{
    Interpreter Interpreter => new(Grains, time);

    public Task<Observation[]> Plain(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Synchronous(Step call) => Task.FromResult(Interpreter.Run(call));

    public Task<Observation[]> View(Step call) => Interpreter.RunAsync(call);

    public Task Notify(Step call) => Interpreter.RunAsync(call);

    public Task<Observation[]> Transact(Step call) => Interpreter.RunAsync(call);
}

sealed class ServiceStepGrain : StepServiceBase<ProtobufMarks>
{
    readonly TimeProvider _time;

    public ServiceStepGrain(TimeProvider time)
    {
        _time = time;
        OnEvents<Step>(Tests.Model.Form.Service.Topic(), events => Interpreter.RunBatchAsync(events));
        OnEvent<PlainEvent>(published => (Task)Interpreter.RunAsync(published.Call));
        OnEvent<TransactionEvent>(OnTransactionEvent);
    }

    Interpreter Interpreter => new(Grains, _time, new(
        Send, Remind, StartTimer, StartTimer, StartTimer, Publish, Publish,
        GetDictionary<int, List<int>>, KeepChanges, DeactivateOnIdle, DelayDeactivation)
    {
        LoadState = () => State.Marks,
        Pad = padding => State.Padding = padding,
    });

    protected override JsonText Synchronous(JsonText message) => JsonText.Of(Interpreter.Run(message.To<Step>()));

    protected override Task<JsonText> PlainAsync(JsonText message, CancellationToken ct) => RunAsync(message);

    [ReadOnly]
    protected override Task<JsonText> ViewAsync(JsonText message, CancellationToken ct) => RunAsync(message);

    [Transaction]
    protected override Task<JsonText> TransactAsync(JsonText message, CancellationToken ct) => RunAsync(message);

    [Reentrant]
    protected override Task<JsonText> InterleaveAsync(JsonText message, CancellationToken ct) => RunAsync(message);

    [Transaction]
    Task OnTransactionEvent(TransactionEvent published) => Interpreter.RunAsync(published.Call);

    async Task<JsonText> RunAsync(JsonText message) => JsonText.Of(await Interpreter.RunAsync(message.To<Step>()));
}
