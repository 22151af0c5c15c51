using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Grains;

public interface IJournal : IGrain
{
    /// <summary>Appends a line, sends it to the grain <c>copy</c>, and returns the number of lines.</summary>
    Task<int> Append(string line);

    Task<int> AppendAndFail(string line);

    /// <summary>Appends a line, and leaves a state that does not survive serialization.</summary>
    Task<int> AppendAndHide(string line);

    /// <summary>Reads the state and fails.</summary>
    Task Reject();

    /// <summary>Appends a line, and shows the earlier lines to the grain <c>witness</c> in a call that it does not await.</summary>
    Task<int> AppendAndShow(string line);

    /// <summary>Appends a line, and records the earlier lines outside the cluster before it awaits.</summary>
    Task<int> AppendAndAwait(string line);

    /// <summary>Appends a line after it has shown the earlier lines to the grain <c>witness</c>, which calls back.</summary>
    [GroupCommit]
    Task<int> AppendAfterCall(string line);

    /// <summary>Appends a line after an await that suspends only if requested.</summary>
    [GroupCommit]
    Task<int> AppendAfterAwait(string line, bool suspends);

    Task<int> WitnessAndCount(string[] lines);

    Task<int> AppendAndDelete(string line);

    /// <summary>Changes nothing, but is not declared read-only.</summary>
    Task<int> Count();

    Task Copy(string line);

    /// <summary>Appends a line unless a field of the activation has seen it.</summary>
    Task CopyOnce(string line);

    /// <summary>Starts a timer that appends a line, unless a field of the activation says that it was started.</summary>
    Task CopyLater(string line);

    Task Witness(string[] lines);
}

public sealed class JournalState
{
    /// <summary>Makes the state large enough for its changes to be logged as deltas.</summary>
    public string Title { get; set; } = string.Join(' ', Enumerable.Range(0, 400));

    public List<string> Lines { get; } = [];

    /// <summary>Its setter changes the value, so only the default survives serialization.</summary>
    public string Note { get; set => field = value.Length == 0 ? "" : $"{value}!"; } = "";
}

/// <summary>A fault of group commit that a test plants.</summary>
public enum JournalFault
{
    None,
    ReplyBeforeCommit,
    CallOnUncommittedState,
    FailedChangeSurvives,
}

/// <param name="shown">Receives each list of earlier lines that has left the activation.</param>
/// <param name="fault">The fault to imitate.</param>
public sealed class JournalGrain(List<string[]> shown, JournalFault fault = JournalFault.None) : Grain<JournalState>, IJournal
{
    /// <summary>Code that runs in this context does not belong to a turn, so the runtime does not hold its calls back.</summary>
    readonly ExecutionContext _outsideTurns = ExecutionContext.Capture()!;
    readonly List<string> _surviving = [];
    readonly HashSet<string> _seen = [];

    /// <summary>Receives the line of each run of <see cref="Copy"/>.</summary>
    [field: NonSerialized]
    public List<string>? Runs { get; init; }

    public Task<int> Append(string line)
    {
        State.Lines.AddRange(_surviving);
        _surviving.Clear();
        State.Lines.Add(line);
        Send(grains => grains.Journal("copy").Copy(line));
        return Count();
    }

    public Task<int> AppendAndFail(string line)
    {
        _ = Append(line);
        if (fault == JournalFault.FailedChangeSurvives) _surviving.Add(line);
        throw new InvalidOperationException("This turn fails after its change.");
    }

    public Task<int> AppendAndHide(string line)
    {
        State.Note = line;
        return Append(line);
    }

    public Task Reject() => throw new InvalidOperationException($"The journal has {State.Lines.Count} lines.");

    public Task<int> AppendAndShow(string line)
    {
        if (fault == JournalFault.CallOnUncommittedState) ExecutionContext.Run(_outsideTurns, Show, State.Lines.ToArray());
        else Show(State.Lines.ToArray());
        return Append(line);
    }

    public async Task<int> AppendAndAwait(string line)
    {
        shown.Add([.. State.Lines]);
        await Task.Yield();
        return await Append(line);
    }

    public async Task<int> AppendAfterCall(string line)
    {
        var count = await Grains.Journal("witness").WitnessAndCount([.. State.Lines]);
        await Append(line);
        return count + 1;
    }

    public async Task<int> AppendAfterAwait(string line, bool suspends)
    {
        if (suspends) await Task.Yield();
        return await Append(line);
    }

    public Task<int> WitnessAndCount(string[] lines)
    {
        shown.Add(lines);
        return Grains.Journal("hot").Count();
    }

    public Task<int> AppendAndDelete(string line)
    {
        var count = Append(line);
        DeleteState();
        return count;
    }

    public Task<int> Count() => Task.FromResult(State.Lines.Count);

    public Task Copy(string line)
    {
        Runs?.Add(line);
        State.Lines.Add(line);
        return Task.CompletedTask;
    }

    public Task CopyOnce(string line) => _seen.Add(line) ? Copy(line) : Task.CompletedTask;

    public Task CopyLater(string line)
    {
        if (_seen.Add(line)) StartTimer(TimeSpan.FromMilliseconds(10), Timeout.InfiniteTimeSpan, grains => grains.Journal(Identity).Copy(line));
        return Task.CompletedTask;
    }

    public Task Witness(string[] lines)
    {
        shown.Add(lines);
        return Task.CompletedTask;
    }

    void Show(object? lines) => _ = Grains.Journal("witness").Witness((string[])lines!);
}
