namespace ActorCluster.Engine.Tests.Model.Data;

/// <summary>
/// The result of a data program in plain C#, where a reference stays valid and threads share their objects. The runtime may depart from it in one
/// way: a turn that changes an object of an earlier turn may fail as a whole, with an error that says so.
/// </summary>
sealed class DataModel(DataProgram program, DataOutcome outcome)
{
    public const string Items = "the number of items";
    public const string Messages = "the number of messages";

    const string OldCopyError = "from an earlier turn";

    readonly List<long> _reads = [];
    Dictionary<string, long> _values = [];
    Kept _one = new([], Turn: 0);
    Kept _many = new([], Turn: 0);
    bool _changesOldCopy;

    /// <summary>Returns the first difference from the real run, or null.</summary>
    public string? Compare()
    {
        for (var turn = 0; turn < program.Turns.Length; turn++)
            if (CompareTurn(turn) is { } difference) return $"turn {turn} {difference}";
        return Compare(outcome.AtEnd, "at the end") ?? Compare(outcome.AfterRestart, "after a restart");
    }

    string? CompareTurn(int turn)
    {
        var steps = program.Turns[turn];
        var (reads, error) = outcome.Replies[turn];
        Dictionary<string, long> before = new(_values);
        _reads.Clear();
        _changesOldCopy = false;
        foreach (var step in steps) Apply(step, turn);

        var throws = steps[^1].Op == DataOp.Throw;
        if (error is null && throws) return "succeeded, but must fail";
        if (error is null && !reads.SequenceEqual(_reads)) return $"read [{string.Join(", ", reads)}]; expected [{string.Join(", ", _reads)}]";
        if (error is not null && !IsExpected(error, steps[^1])) return $"must succeed, but failed: {error}";
        if (error is not null) _values = before;

        var differences = steps.Where(step => step.RunsLater).Select(step => CompareLaterTurn(step, hasCommitted: error is null));
        return differences.FirstOrDefault(difference => difference is not null);
    }

    bool IsExpected(string error, DataStep last)
    {
        var expected = last.Op == DataOp.Throw ? Interpreter.ExceptionOf(last.Id).Message : OldCopyError;
        return (last.Op == DataOp.Throw || _changesOldCopy) && error.Contains(expected, StringComparison.Ordinal);
    }

    string? CompareLaterTurn(DataStep step, bool hasCommitted)
    {
        // A timer belongs to the activation, whereas background work starts only after a commit.
        var isTimer = step.Op is DataOp.Timer or DataOp.TimerByKey;
        var hasRun = outcome.AtEnd.LaterTurns.TryGetValue(step.Id, out var error);
        if (hasRun != (isTimer || hasCommitted)) return $"{(hasRun ? "started" : "did not start")} {step}";
        if (!hasRun) return null;

        if (outcome.AtEnd.Values.ContainsKey(step.Reminder))
        {
            Add(step.Reminder, 1);
            Add(step.Counters, step.Id);
            return error is null ? null : $"started {step}, which committed but failed: {error}";
        }

        // The failure of a tick has no caller, and shows here only in that the tick has committed nothing.
        if (step.Op == DataOp.Timer) return null;
        var isReported = step.Op == DataOp.Background && error?.Contains(OldCopyError, StringComparison.Ordinal) == true;
        return isReported ? null : $"started {step}, which must commit, but failed: {error}";
    }

    void Apply(DataStep step, int turn)
    {
        switch (step.Op)
        {
            case DataOp.Read: _reads.AddRange(step.Counters.Select(counter => _values.GetValueOrDefault($"{counter}"))); break;
            case DataOp.Add: Add(step.Counters, step.Id); break;
            case DataOp.Append: Add(Items, 1); break;
            case DataOp.Send: Add(Messages, 1); break;
            case DataOp.Remind: Add(step.Reminder, 1); break;
            case DataOp.Threads: Array.ForEach(step.Body, inner => Apply(inner, turn)); break;
            case DataOp.KeepOne: _one = new(step.Counters, turn); break;
            case DataOp.KeepMany: _many = new(step.Counters, turn); break;
            case DataOp.AddToOne or DataOp.AddToMany:
                var kept = step.Op == DataOp.AddToOne ? _one : _many;
                _changesOldCopy |= kept.Counters.Length > 0 && kept.Turn < turn;
                Add(kept.Counters, step.Id);
                break;
        }
    }

    void Add(Counter[] counters, long amount) => Array.ForEach(counters, counter => Add($"{counter}", amount));

    void Add(string name, long amount) => _values[name] = _values.GetValueOrDefault(name) + amount;

    string? Compare(DataSnapshot found, string when)
    {
        var names = _values.Keys.Union(found.Values.Keys);
        var wrong = names.Where(name => found.Values.GetValueOrDefault(name) != _values.GetValueOrDefault(name)).ToList();
        if (wrong is not [var first, ..]) return null;
        return $"{when}, {first} is {found.Values.GetValueOrDefault(first)}; expected {_values.GetValueOrDefault(first)} ({wrong.Count} wrong)";
    }

    /// <summary>The counters to which a field refers, and the turn that has read them.</summary>
    sealed record Kept(Counter[] Counters, int Turn);
}
