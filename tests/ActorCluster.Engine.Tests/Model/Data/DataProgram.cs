namespace ActorCluster.Engine.Tests.Model.Data;

/// <summary>Calls that a client makes to one grain, one after the other. The grain has counters in its state and in a durable dictionary.</summary>
sealed record DataProgram(CounterType Type, int Rows, DataStep[][] Turns)
{
    public const int CountersInState = 4;

    public IEnumerable<Counter> Counters =>
    [
        .. Enumerable.Range(0, CountersInState).Select(index => new Counter(Store.State, index)),
        .. Enumerable.Range(0, Rows).Select(index => new Counter(Store.Rows, index)),
    ];

    public IEnumerable<DataStep> Steps => Turns.SelectMany(turn => turn).SelectMany(step => step.Body.Prepend(step));

    public override string ToString() =>
        $"{Type} with {Rows} rows\n" + string.Concat(Turns.Select((turn, number) => $"  turn {number}: {string.Join("; ", turn.AsEnumerable())}\n"));
}

/// <summary>One action of a turn. A change adds the step's ID to its counters, so their values show which changes took effect.</summary>
sealed record DataStep(DataOp Op, int Id, Counter[] Counters, DataStep[] Body)
{
    /// <summary>Gets the name of the reminder that the step sets. That of a timer or of background work shows that its turn has committed.</summary>
    public string Reminder => $"reminder {Id}";

    public bool RunsLater => Op is DataOp.Timer or DataOp.TimerByKey or DataOp.Background or DataOp.BackgroundByKey;

    public override string ToString()
    {
        if (Op == DataOp.Threads) return $"Threads({string.Join(" | ", Body.AsEnumerable())})";
        return $"{Op}#{Id} {(Counters.Length > DataProgram.CountersInState ? $"{Counters.Length} rows" : string.Join(' ', Counters))}".TrimEnd();
    }
}

enum DataOp
{
    /// <summary>Creates the counters, before the program starts.</summary>
    Create,

    Read,
    Add,

    /// <summary>Adds an item to a durable list.</summary>
    Append,

    Send,
    Remind,
    Throw,

    /// <summary>Runs each step of the body on a thread of its own, and waits for all of them. No two of them use the same counter.</summary>
    Threads,

    /// <summary>Assigns a counter to a field of the grain.</summary>
    KeepOne,

    /// <summary>Replaces the contents of a list in a field of the grain with counters.</summary>
    KeepMany,

    AddToOne,
    AddToMany,

    /// <summary>Starts a timer that changes a captured counter.</summary>
    Timer,

    /// <summary>Starts a timer that only reads a captured counter, and looks it up again to change it.</summary>
    TimerByKey,

    /// <summary>Like <see cref="Timer"/>, in a turn of background work.</summary>
    Background,

    /// <summary>Like <see cref="TimerByKey"/>, in a turn of background work.</summary>
    BackgroundByKey,
}

/// <summary>The location of a counter.</summary>
readonly record struct Counter(Store Store, int Index)
{
    public override string ToString() => $"{Store}[{Index}]";
}

/// <summary>What a grain holds.</summary>
/// <param name="Values">The counters, the number of items and the reminders, by name.</param>
/// <param name="LaterTurns">The steps whose later turn has run, each with the error that background work has caught.</param>
sealed record DataSnapshot(Dictionary<string, long> Values, Dictionary<int, string?> LaterTurns);
