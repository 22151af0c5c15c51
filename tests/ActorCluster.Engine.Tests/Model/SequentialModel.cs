namespace ActorCluster.Engine.Tests.Model;

/// <summary>The permitted results of a writing callback into a grain whose waiting call is read-only.</summary>
[Flags]
enum WriteIntoReader
{
    Commits = 0,
    FailsCallback = 1,
    FailsReader = 2,
    FailsBoth = FailsCallback | FailsReader,
}

/// <summary>
/// The rules of grains, as an interpreter that runs one step at a time. Marks commute, so one schedule predicts what
/// every schedule commits. The model does not know the size of a state, its format, batching or placement.
/// A method that returns false stands for code that throws.
/// </summary>
sealed class SequentialModel(WriteIntoReader choice)
{
    readonly Prediction _result = new();
    readonly WaitGraph _waits = new();
    readonly Queue<Step> _background = [];

    /// <summary>The exception that is propagating, or null if the rules do not say which one it is.</summary>
    Thrown? _thrown;

    Causality Order => _result.Order;

    /// <summary>Returns the permitted results of a program.</summary>
    public static Prediction[] Predict(Step program)
    {
        var first = new SequentialModel(WriteIntoReader.Commits).RunProgram(program);
        if (!first.Situations.Contains(Situation.WriteIntoReader)) return [first];
        return [.. Enum.GetValues<WriteIntoReader>().Select(choice => new SequentialModel(choice).RunProgram(program))];
    }

    /// <summary>Returns a step whose result the rules leave open, or null if the model predicts the whole program.</summary>
    public static Step? FindUnspecified(Step program) => Preconditions.FindMalformed(program)
        ?? Preconditions.FindLossOfTimer(program)
        ?? Predict(program).Select(prediction => prediction.Unspecified).FirstOrDefault(step => step is not null);

    Prediction RunProgram(Step program)
    {
        Run(program, Scope.Client);
        var replied = _result.Replies.Count;
        while (_background.TryDequeue(out var call))
        {
            Order.ContinueAfter(call);
            var before = (_result.Commits.Count, _background.Count);
            if (Call(call, Scope.Client) || !call.IsMessage()) continue;
            _result.FailedMessages.Add(call);
            // A message that fails is retried, which duplicates whatever its handler did outside the turn.
            Require(call, before == (_result.Commits.Count, _background.Count));
            // A reminder that keeps failing costs its grain the activation, with its fields and timers.
            Require(call, call.Origin != Origin.Reminder);
            // A keyed event that fails also fails its batch, and parks its key.
            Require(call, call.Origin != Origin.KeyedEvent);
        }

        Truncate(_result.Replies, replied);
        if (_waits.FindDeadlock(Order) is { } blocked)
            _result.Unspecified ??= program.Calls().First(call => call.Id == blocked.Id || call.Id == ~blocked.Id);
        return _result;
    }

    bool RunBody(Step parent, Scope scope) => parent.Body.All(step => Run(step, scope));

    bool Run(Step step, Scope scope)
    {
        Order.Begin(step);
        _thrown = null;
        Require(step, Preconditions.Hold(step, scope, _result.Situations));
        var suspends = step.Op is Op.Delay or Op.Mutate || (step.Op == Op.Call && step.IsAwaited());
        if (suspends && scope.Chain is [.., { Interleaves: true }]) Commit(scope.Handler.Work);
        return step.Op switch
        {
            Op.Read => Read(step, scope),
            Op.Write or Op.Mutate => Change(step, scope),
            Op.Update => Update(step, scope),
            Op.Throw => Throw(step, scope),
            Op.Deactivate => Deactivate(scope.Handler.Grain),
            Op.StayActive => StayActive(scope.Handler.Grain, scope.Transaction),
            Op.Keep => Keep(scope),
            Op.SetContext => RunBody(step, scope with { Context = step.Id }),
            Op.ReadContext => ReadContext(step, scope),
            Op.Try => Try(step, scope),
            Op.Parallel => Parallel(step, scope),
            Op.Block => Block(step, scope),
            Op.InvalidCall => FailCall(scope),
            Op.Call when step.IsAwaited() => (Call(step, scope) && AwaitDuplicate(step, scope)) || FailCall(scope),
            Op.Call when step.IsMessage() => Change(step, scope),
            Op.Call => Start(step),
            _ => true,
        };
    }

    bool Call(Step call, Scope scope)
    {
        var transaction = scope.Transaction ?? (call.Method == Method.Transaction ? new Work() : null);
        var writer = scope.Writer(call.Target);
        if (call.Target.Form.StaysListed()) StayActive(call.Target, scope.Transaction);
        if (transaction is not null && call.Target.Form == Form.InMemory) return false;
        if (transaction is not null && writer is not null && writer.Work != transaction) return false;
        if (scope.Waiting(call.Target) is not null) _result.Situations.Add(Situation.Callback);
        if (scope.WritesIntoReader(call))
        {
            _result.Situations.Add(Situation.WriteIntoReader);
            if (choice.HasFlag(WriteIntoReader.FailsReader)) scope.Waiting(call.Target)!.Work.IsDoomed = true;
            if (choice != WriteIntoReader.Commits) return !choice.HasFlag(WriteIntoReader.FailsCallback);
        }

        var outer = scope.Transaction ?? writer?.Work;
        var work = outer ?? transaction ?? new Work();
        var frame = new Frame(call, work, call.IsReentrant() && outer is null && transaction is null && !call.IsMessage());
        var inner = _waits.Enter(frame, scope with { Transaction = transaction });
        if (call.Method == Method.Guarded && !call.IsTick()) return false;

        var savepoint = work.Pending.Count;
        var returned = RunBody(call, inner);
        if (outer is null) return (returned && Commit(work)) || CommitKept(work);
        // A callback that throws after a change fails the whole turn.
        if (!returned && work.Pending.Count > savepoint) work.IsDoomed = true;
        return returned;
    }

    /// <summary>The second call with an idempotency key has no effect, but waits for the grain while the messages of the first one run.</summary>
    bool AwaitDuplicate(Step call, Scope scope)
    {
        if (call.Origin != Origin.AwaitOnce) return true;
        var duplicate = call with { Id = ~call.Id };
        Order.Begin(duplicate);
        _waits.Enter(new Frame(duplicate, new Work(), Interleaves: false), scope);
        return true;
    }

    bool Throw(Step step, Scope scope)
    {
        // An aborted transaction may fail before it reaches the step.
        if (scope.Transaction is not { IsDoomed: true }) _thrown = new(step.Id, scope.Chain.Count);
        return false;
    }

    bool Parallel(Step step, Scope scope)
    {
        var returned = Order.Fork(step.Body, branch => Run(branch, scope));
        _thrown = null;
        return returned;
    }

    /// <summary>A concurrent call may or may not activate the grain again.</summary>
    bool Deactivate(Target grain)
    {
        _result.MaybeActive.Add(grain);
        return true;
    }

    /// <summary>The model does not predict how far a transaction runs before it aborts.</summary>
    bool StayActive(Target grain, Work? transaction)
    {
        if (transaction is null) _result.Active.Add(grain);
        else _result.MaybeActive.Add(grain);
        if (transaction is null && grain.Form == Form.ShortLived) _result.Situations.Add(Situation.DelayedDeactivation);
        return true;
    }

    static bool Keep(Scope scope)
    {
        var work = scope.Handler.Work;
        if (scope.Handler.IsReadOnly || scope.Transaction is not null || work.IsDoomed) return false;
        work.Kept = work.Pending.Count;
        return true;
    }

    /// <summary>Commits what a failed turn has kept. The call still fails.</summary>
    bool CommitKept(Work work)
    {
        if (work.Kept == 0) return false;
        _result.Situations.Add(Situation.KeptChanges);
        Truncate(work.Pending, work.Kept);
        work.IsDoomed = false;
        Commit(work);
        return false;
    }

    bool ReadContext(Step step, Scope scope)
    {
        if (scope is { Context: not null, Chain.Count: > 1 }) _result.Situations.Add(Situation.InheritedContext);
        _result.Replies.Add(new ExpectedContext(step.Id, scope.Context));
        return true;
    }

    /// <summary>A failed call aborts its transaction, even if the caller catches the exception.</summary>
    static bool FailCall(Scope scope)
    {
        scope.Transaction?.IsDoomed = true;
        return false;
    }

    bool Block(Step block, Scope scope)
    {
        if (scope.Transaction is { } joined)
        {
            var returned = RunBody(block, scope);
            Require(block, returned || joined.IsDoomed);
            return returned;
        }

        // The handler's own changes remain part of its turn, unless the block aborts.
        var own = scope.Chain.IsEmpty ? [] : scope.Handler.Work.Pending;
        var savepoint = own.Count;
        var transaction = new Work();
        if (RunBody(block, scope with { Transaction = transaction }) && Commit(transaction)) return true;
        if (own.Count > savepoint) _result.Situations.Add(Situation.Rollback);
        Truncate(own, savepoint);
        return false;
    }

    bool Try(Step step, Scope scope)
    {
        var position = _result.Replies.Count;
        var returned = RunBody(step, scope);
        if (!returned) Truncate(_result.Replies, position);
        if (!scope.Chain.IsEmpty && _thrown?.Depth > scope.Chain.Count) _result.Situations.Add(Situation.CaughtFromCallee);
        _result.Replies.Insert(position, new ExpectedTry(step.Id, Catches: !returned, scope.Chain.Count, _thrown));
        _thrown = null;
        return true;
    }

    bool Read(Step step, Scope scope)
    {
        var handler = scope.Handler;
        _result.Replies.Add(new ExpectedRead(step.Id, new(handler.Grain, step.Store), handler.Work, Visible(step, handler)));
        return true;
    }

    bool Update(Step step, Scope scope)
    {
        var copy = Visible(step, scope.Handler);
        if (!RunBody(step, scope)) return false;
        // Overwriting a mark of the body would not commute.
        Require(step, copy.Length == Visible(step, scope.Handler).Length);
        return Change(step, scope);
    }

    bool Change(Step step, Scope scope)
    {
        var handler = scope.Handler;
        if (handler.IsReadOnly) return false;
        var isField = handler.Grain.Form == Form.InMemory && step.UsesStore() && step.Store == Store.State;
        var work = isField ? new Work() : handler.Work;
        work.Pending.Add((handler.Grain, step));
        _result.Writers[step.Id] = work;
        return !isField || Commit(work);
    }

    bool Commit(Work work)
    {
        if (work.IsDoomed) return false;
        foreach (var (_, message) in work.Pending.Where(change => change.Step.IsMessage())) Start(message);
        _result.Messages.AddRange(work.Pending.Where(change => change.Step.IsMessage() && !change.Step.IsTick()));
        _result.Commits.AddRange(MarksOf(work));
        work.Pending.Clear();
        work.Kept = 0;
        return true;
    }

    bool Start(Step call)
    {
        _background.Enqueue(call);
        return true;
    }

    int[] Visible(Step step, Frame handler)
    {
        var cell = new Cell(handler.Grain, step.Store);
        return [.. _result.Committed(cell), .. MarksOf(handler.Work)[cell]];
    }

    void Require(Step step, bool isSpecified)
    {
        if (!isSpecified) _result.Unspecified ??= step;
    }

    static ILookup<Cell, int> MarksOf(Work work) => work.Pending
        .Where(change => change.Step.UsesStore())
        .ToLookup(change => new Cell(change.Grain, change.Step.Store), change => change.Step.Id);

    static void Truncate<T>(List<T> list, int count)
    {
        if (list.Count > count) list.RemoveRange(count, list.Count - count);
    }
}
