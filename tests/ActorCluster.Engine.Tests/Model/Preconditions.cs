namespace ActorCluster.Engine.Tests.Model;

/// <summary>Excludes the programs that cannot be written in C#, and the steps whose result the rules leave open.</summary>
static class Preconditions
{
    public static Step? FindMalformed(Step parent, Step? handler = null) => parent.Body
        .Select(step => IsWellFormed(step, parent, handler) ? FindMalformed(step, step.Op == Op.Call ? step : handler) : step)
        .FirstOrDefault(step => step is not null);

    /// <summary>Returns a deactivation of a grain that also starts a timer, because the timer may or may not tick before it.</summary>
    public static Step? FindLossOfTimer(Step program)
    {
        var timed = program.Calls().Where(call => call.IsTimer()).Select(call => call.Target).ToHashSet();
        return program.Calls().Where(call => timed.Contains(call.Target)).SelectMany(Steps.OwnSteps).FirstOrDefault(step => step.Op == Op.Deactivate);
    }

    /// <summary>Returns whether the rules determine the result of a step in its context.</summary>
    public static bool Hold(Step step, Scope scope, IReadOnlySet<Situation> past)
    {
        if (step.Op == Op.Call && !HoldForCall(step, scope, past)) return false;
        if (scope.Chain is not [.., var handler]) return true;

        // The model does not predict how far a rejected callback runs, so its effects must be local.
        var caller = scope with { Chain = scope.Chain.Remove(handler) };
        if (caller.WritesIntoReader(handler.Call)) return step.Op is Op.Write or Op.Read or Op.Delay && !handler.Interleaves;

        // The rules do not say what a callback keeps of the turn that waits for it.
        if (step.Op == Op.Keep && caller.Waiting(handler.Grain) is not null) return false;

        // Neither fields nor committed segments roll back when a block runs again.
        var isInOwnBlock = scope.Transaction is not null && scope.Transaction != handler.Work;
        var changesField = handler.Grain.Form == Form.InMemory && step.UsesStore() && step.Store == Store.State;
        if (isInOwnBlock && Changes(step) && (handler.Interleaves || changesField)) return false;

        // These steps may or may not suspend, and so end a segment.
        if (handler.Interleaves && step.Op is Op.Block or Op.InvalidCall) return handler.Work.Pending.Count == 0;

        // A reader may or may not see the change of its own callback.
        return !(step.Op == Op.Read && handler.IsReadOnly && past.Contains(Situation.WriteIntoReader));
    }

    static bool HoldForCall(Step call, Scope scope, IReadOnlySet<Situation> past)
    {
        if (call.IsMessage()) return true;
        // Each attempt of a transaction would duplicate the other forms of call.
        if (scope.Transaction is not null && call.Origin != Origin.Await) return false;
        if (!call.IsAwaited() || scope.Waiting(call.Target) is not { } waiting) return true;
        if (call.Origin == Origin.AwaitOnce) return false;

        var needsHold = scope.Transaction is null ? call.Method == Method.Transaction : scope.Transaction != waiting.Work;
        if (needsHold && waiting.IsReadOnly) return false;
        if (needsHold && waiting.Interleaves) return scope.Transaction is null;

        // The model makes one choice per program, for a callback that really writes.
        return !scope.WritesIntoReader(call)
            || (!past.Contains(Situation.WriteIntoReader) && call.Method != Method.Guarded && call.Body.Any(step => step.Op == Op.Write));
    }

    static bool IsWellFormed(Step step, Step parent, Step? handler)
    {
        if (step.Op == Op.Call && !step.Target.Form.Has(step.Method, step.Origin)) return false;
        if (handler is null) return !NeedsGrain(step) && step.Origin != Origin.Discard && step.Argument == Argument.None;

        var form = handler.Target.Form;
        var isLast = step.Id == handler.Body[^1].Id;
        if (form == Form.Worker && NeedsGrain(step)) return false;
        if (form == Form.InMemory && step.Op == Op.Deactivate) return false;
        if (form is Form.EventSourced or Form.Journaled or Form.InitOnlyState && step is { Op: Op.Mutate, Store: Store.State }) return false;
        if (handler.Method == Method.Synchronous && !step.IsSynchronous()) return false;
        if (step.IsTick() && step.Target != handler.Target) return false;

        // The runtime does not order the branches of one handler, and recognizes a discarded call only when the handler returns.
        if (parent.Op == Op.Parallel && !(step.Op == Op.Call && step.IsAwaited())) return false;
        if (step.Origin == Origin.Discard && !isLast) return false;

        // The handler of a batch may continue with another event.
        if (step.Origin == Origin.Discard && handler.Origin == Origin.KeyedEvent) return false;

        // A request leaves a reentrant method only if its segment commits.
        if (handler.IsReentrant() && step.Origin == Origin.OneWay && !isLast) return false;

        // A reentrant method can lose an update. If a message calls it, the result must not depend on whether it interleaves.
        if (handler.IsReentrant() && handler.IsMessage()) return step.Op is Op.Write or Op.Delay;
        if (handler.IsReentrant()) return step.Op != Op.Update;
        if (handler.Method != Method.ReadOnly) return true;

        // A change fails a read-only method either immediately or when it returns.
        return Changes(step) ? isLast && step.IsSynchronous() && form != Form.InMemory : !step.IsTimer();
    }

    static bool Changes(Step step) => step.Op is Op.Write or Op.Update or Op.Mutate || step.IsMessage();

    static bool NeedsGrain(Step step) =>
        step.Op is Op.Keep or Op.Deactivate or Op.StayActive || step.UsesStore() || step.IsMessage() || step.IsTimer();
}
