using System.Globalization;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Model;

/// <summary>Executes steps on the real runtime, in a client or in a handler.</summary>
sealed class Interpreter(IGrainCaller grains, TimeProvider time, GrainAccess? access = null)
{
    const int PaddingLength = 2_048;
    const string ContextKey = "step";

    /// <summary>The internal exception with which a built-in grain rejects a call as <c>Overloaded</c>.</summary>
    static readonly Type RetryLater = typeof(ActorCluster.Grains.Turns.RetryLaterException);

    /// <summary>A call waits for a full queue within its run, so only a full backlog makes its delivery fail immediately.</summary>
    static readonly string[] FullBacklogs = ["busy"];

    GrainAccess Grain => access ?? throw new InvalidOperationException("A client or a worker has no state.");

    public static InvalidOperationException ExceptionOf(int step) => new($"Step {step} throws.");

    public static string Describe(Exception error) =>
        $"{(error is RequestFailedException failed ? failed.Outcome : error.GetType().Name)}: {error.Message}";

    /// <summary>Returns the text that precedes the value of an argument in a request.</summary>
    public static string LabelOf(Argument argument) => $"{argument} is ";

    /// <summary>Runs a body without touching a task, so that the runtime can batch the handler.</summary>
    public Observation[] Run(Step parent)
    {
        RejectIfBusy(parent);
        return [.. parent.Body.SelectMany(Execute)];
    }

    public async Task<Observation[]> RunAsync(Step parent)
    {
        RejectIfBusy(parent);
        List<Observation> seen = [];
        foreach (var step in parent.Body) seen.AddRange(await ExecuteAsync(step));
        return [.. seen];
    }

    public async Task RunBatchAsync(IEnumerable<TopicEvent<Step>> events)
    {
        foreach (var published in events) await RunAsync(published.Value);
    }

    public async Task<Observation[]> ExecuteAsync(Step step)
    {
        if (step.IsSynchronous()) return Execute(step);
        switch (step.Op)
        {
            case Op.Delay:
                await Task.Delay(DelayOf(step), time);
                return [];
            case Op.Mutate:
                var held = Grain.Load(step.Store);
                if (held.Count == 0) Grain.Save(step.Store, held);
                await Task.Delay(DelayOf(step), time);
                Append(step, held);
                return [];
            case Op.Parallel:
                var replies = await Task.WhenAll(step.Body.Select(ExecuteAsync));
                return [.. replies.SelectMany(branch => branch)];
            case Op.SetContext:
                RequestContext.Set(ContextKey, $"{step.Id}");
                return await RunAsync(step);
            case Op.Update: return await UpdateAsync(step);
            case Op.Try: return await TryAsync(step);
            case Op.Block: return await grains.RunTransactionAsync(() => RunAsync(step));
            case Op.InvalidCall: return await grains.GetGrain<ISteps>("", Form.Json.Kind()).Plain(step);
            default:
                var reply = await CallAsync(WithValue(step));
                if (step.PauseMs > 0) await Task.Delay(TimeSpan.FromMilliseconds(step.PauseMs), time);
                return reply;
        }
    }

    Observation[] Execute(Step step)
    {
        switch (step.Op)
        {
            case Op.Read: return [new(step.Id, [.. Grain.Load(step.Store)])];
            case Op.ReadContext:
                return [new(step.Id, RequestContext.Get(ContextKey) is { } id ? [int.Parse(id, CultureInfo.InvariantCulture)] : [])];
            case Op.Keep: Grain.KeepChanges(); break;
            case Op.Deactivate: Grain.DeactivateOnIdle(); break;
            case Op.StayActive: Grain.DelayDeactivation(Timeout.InfiniteTimeSpan); break;
            case Op.Throw: throw ExceptionOf(step.Id);
            case Op.Write: Append(step, Grain.Load(step.Store)); break;
            case Op.Pad: Grain.Pad(new string('x', PaddingLength)); break;
            default: Schedule(WithValue(step)); break;
        }

        return [];
    }

    void Append(Step step, IList<int> marks)
    {
        marks.Add(step.Id);
        Grain.Save(step.Store, marks);
    }

    async Task<Observation[]> UpdateAsync(Step step)
    {
        int[] copy = [.. Grain.Load(step.Store)];
        var seen = await RunAsync(step);
        var marks = Grain.Load(step.Store);
        marks.Clear();
        foreach (var mark in copy) marks.Add(mark);
        Append(step, marks);
        return seen;
    }

    async Task<Observation[]> TryAsync(Step step)
    {
        try
        {
            return [new(step.Id, []), .. await RunAsync(step)];
        }
        catch (Exception e)
        {
            return [new(step.Id, [], Describe(e))];
        }
    }

    async Task<Observation[]> CallAsync(Step call)
    {
        switch (call.Origin)
        {
            case Origin.AwaitOnce:
                await grains.Once(KeyOf(call)).InvokeAsync(call);
                return await grains.Once(KeyOf(call)).InvokeAsync(call);
            case Origin.OneWay:
                await grains.Reference<ISteps>(call).Notify(call);
                return [];
            case Origin.Discard:
                _ = grains.InvokeAsync(call);
                return [];
            default: return await grains.InvokeAsync(call);
        }
    }

    void Schedule(Step call)
    {
        switch (call.Origin)
        {
            case Origin.Send: Grain.Send(Record); break;
            case Origin.SendOnce:
                Grain.Send(to => Record(to.Once(KeyOf(call))));
                Grain.Send(to => Record(to.Once(KeyOf(call))));
                break;
            case Origin.Reminder: Grain.Remind(KeyOf(call), DelayOf(call), Record); break;
            case Origin.Timer: Grain.StartTimer(DelayOf(call), Timeout.InfiniteTimeSpan, Record, true); break;
            case Origin.DelegateTimer when call.Method == Method.Synchronous:
                Grain.StartActionTimer(DelayOf(call), Timeout.InfiniteTimeSpan, () => Run(call), true);
                break;
            case Origin.DelegateTimer: Grain.StartTaskTimer(DelayOf(call), Timeout.InfiniteTimeSpan, TickOf(call), true); break;
            case Origin.KeyedEvent: Grain.PublishKeyed(call.Target.Form.Topic(), call.Identity(), call); break;
            default:
                Grain.Publish(call.Identity(), call.Method == Method.Plain ? new PlainEvent(call) : new TransactionEvent(call));
                break;
        }

        void Record(IGrainCaller to) => _ = to.InvokeAsync(call);
    }

    Func<Task> TickOf(Step call) => call.Method switch
    {
        Method.ReadOnly => [ReadOnly] () => RunAsync(call),
        Method.Reentrant => [Reentrant] () => RunAsync(call),
        _ => () => RunAsync(call),
    };

    static Step WithValue(Step call) => call.Argument == Argument.None
        ? call
        : call with { Value = LabelOf(call.Argument) + ValueOf(call.Argument, Turn.Current!) };

    static string ValueOf(Argument argument, Turn turn) => argument switch
    {
        Argument.RequestedAt => $"{turn.RequestedAt.UtcTicks}",
        Argument.NewGuid => $"{turn.NewGuid()}",
        _ => $"{turn.Now.UtcTicks}",
    };

    /// <summary>Gives the caller the failure of a full queue.</summary>
    static void RejectIfBusy(Step call)
    {
        if (call.BusyMs > 0 && Turn.Current!.Now < Turn.Current.RequestedAt.AddMilliseconds(call.BusyMs))
            throw (Exception)Activator.CreateInstance(RetryLater, $"step {call.Id} finds {call.Target} busy", FullBacklogs)!;
    }

    static string KeyOf(Step step) => $"{step.Tenant}-{step.Id}";

    /// <summary>Returns a delay on the scale of a commit, which varies so that copies of a program interleave differently.</summary>
    static TimeSpan DelayOf(Step step) => TimeSpan.FromMilliseconds(1 + ((7 * step.Id) + (11 * step.Tenant)) % 30);
}
