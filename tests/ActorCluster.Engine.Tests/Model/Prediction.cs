namespace ActorCluster.Engine.Tests.Model;

/// <summary>Something that happens in a program and that no single step shows.</summary>
enum Situation { Callback, WriteIntoReader, Rollback, KeptChanges, InheritedContext, DelayedDeactivation, CaughtFromCallee }

/// <summary>The exception of a <see cref="Op.Throw"/>. A depth is the number of handlers in the call chain, which is 0 on a client.</summary>
sealed record Thrown(int Step, int Depth);

abstract record Expected(int Step);

sealed record ExpectedTry(int Step, bool Catches, int Depth, Thrown? Thrown) : Expected(Step);

sealed record ExpectedContext(int Step, int? Id) : Expected(Step);

sealed record ExpectedRead(int Step, Cell Cell, Work Work, int[] Visible) : Expected(Step);

/// <summary>What the model expects of a program, and its comparison with a real run.</summary>
sealed class Prediction
{
    public Causality Order { get; } = new();

    /// <summary>Gets the observations that reach the client, in order.</summary>
    public List<Expected> Replies { get; } = [];

    /// <summary>Gets the groups of marks that commit together.</summary>
    public List<IGrouping<Cell, int>> Commits { get; } = [];

    /// <summary>Gets the work that wrote each mark, whether or not it committed.</summary>
    public Dictionary<int, Work> Writers { get; } = [];

    /// <summary>Gets the committed sends and events.</summary>
    public List<(Target Sender, Step Call)> Messages { get; } = [];

    /// <summary>Gets the messages whose handlers fail, and which therefore become dead letters.</summary>
    public List<Step> FailedMessages { get; } = [];

    /// <summary>Gets the grains that the program leaves active, unless they are also in <see cref="MaybeActive"/>.</summary>
    public HashSet<Target> Active { get; } = [];

    public HashSet<Target> MaybeActive { get; } = [];

    public HashSet<Situation> Situations { get; } = [];

    public Step? Unspecified { get; set; }

    public IEnumerable<int> Committed(Cell cell) => Commits.Where(commit => commit.Key == cell).SelectMany(marks => marks);

    /// <summary>Returns the first difference from a real run, or null.</summary>
    public string? Compare(Outcome outcome) => outcome.Error
        ?? Replies.Select((expected, i) => Compare(expected, outcome.Replies.ElementAtOrDefault(i), outcome))
            .Concat(outcome.Contents.Select(Compare))
            .Concat(outcome.Contents.SelectMany(FindOvertaking))
            .Concat(outcome.IsListed.Select(listed => Compare(listed.Key, listed.Value)))
            .FirstOrDefault(difference => difference is not null);

    /// <summary>Returns how a cell differs from the model if the optional steps may not have taken effect, or null.</summary>
    public string? ComparePartial(Content content, IReadOnlySet<int> optional)
    {
        var (dispensable, required) = (Committed(content.Cell).Where(optional.Contains), Committed(content.Cell).Except(optional));
        return required.Order().SequenceEqual(content.Marks.Except(dispensable).Order())
            ? null
            : $"after a reported failure: {content}; expected {Show(required)} and any of {Show(dispensable)}";
    }

    string? Compare(Expected expected, Observation? seen, Outcome outcome) => expected switch
    {
        _ when seen is null || seen.Step != expected.Step => $"the reply lacks step {expected.Step}",
        ExpectedTry { Catches: true } when seen.Error is null => $"step {seen.Step} succeeded, but must fail",
        ExpectedTry { Catches: false } when seen.Error is not null => $"step {seen.Step} must succeed, but caught: {seen.Error}",
        ExpectedTry { Thrown: { } thrown } caught => Compare(caught, thrown, seen.Error, outcome.HasOriginalExceptions),
        ExpectedContext context when seen.Marks.Cast<int?>().SingleOrDefault() != context.Id =>
            $"step {seen.Step} had the request context {Show(seen.Marks)}; expected [{context.Id}]",
        ExpectedRead read => Compare(read, seen.Marks, outcome.MayRunAgain),
        _ => null,
    };

    /// <summary>An exception crosses a call as itself only if the caller has the option, which a simulated client never has.</summary>
    static string? Compare(ExpectedTry caught, Thrown thrown, string? error, bool hasOriginalExceptions)
    {
        var original = Interpreter.Describe(Interpreter.ExceptionOf(thrown.Step));
        var isOriginal = caught.Depth == thrown.Depth || (hasOriginalExceptions && caught.Depth > 0);
        return isOriginal == (error == original) ? null : $"step {caught.Step} caught {error}; expected {(isOriginal ? original : "a failed call")}";
    }

    string? Compare(Target grain, bool isListed)
    {
        var isActive = Active.Contains(grain) || (grain.IsLarge && grain.Form.StaysListed());
        return isListed == isActive || MaybeActive.Contains(grain) ? null : $"the list of active grains {(isListed ? "includes" : "lacks")} {grain}";
    }

    /// <summary>The messages of one sender that take the same path are handled in order.</summary>
    IEnumerable<string> FindOvertaking(Content content) =>
        from first in Messages
        join second in Messages on (first.Sender, first.Call.Origin) equals (second.Sender, second.Call.Origin)
        where Order.Precedes(first.Call.Id, second.Call.Id)
        where PositionOf(second.Call, content) is >= 0 and var position && position < PositionOf(first.Call, content)
        select $"message {second.Call.Id} overtook message {first.Call.Id}: {content.Cell} is {Show(content.Marks)}";

    static int PositionOf(Step call, Content content) => Array.FindIndex(content.Marks, mark => call.OwnSteps().Any(step => step.Id == mark));

    /// <summary>
    /// A read sees all earlier marks. It may see a concurrent one that commits or that belongs to its own turn. If it runs again, it may also see the
    /// marks that later steps have committed in the first run.
    /// </summary>
    string? Compare(ExpectedRead read, int[] seen, bool mayRunAgain)
    {
        var required = read.Visible.Where(mark => Order.Precedes(mark, read.Step)).ToList();
        var optional = Committed(read.Cell)
            .Union(Writers.Keys.Where(mark => Writers[mark] == read.Work))
            .Where(mark => Order.AreConcurrent(mark, read.Step))
            .Union(Committed(read.Cell).Where(mark => mayRunAgain && Order.Precedes(read.Step, mark)))
            .ToList();
        return seen.Order().SequenceEqual(required.Concat(optional.Intersect(seen)).Order())
            ? null
            : $"step {read.Step} read {Show(seen)}; expected {Show(required)} and any of {Show(optional)}";
    }

    string? Compare(Content content)
    {
        var (cell, marks, _) = content;
        if (!marks.Order().SequenceEqual(Committed(cell).Order())) return $"{content}; expected {Show(Committed(cell))}";
        foreach (var commit in Commits.Where(commit => commit.Key == cell))
        {
            var positions = commit.Select(mark => Array.IndexOf(marks, mark)).ToList();
            if (positions.Max() - positions.Min() >= positions.Count) return $"{content}; another turn ran within {Show(commit)}";
        }

        return null;
    }

    static string Show(IEnumerable<int> marks) => $"[{string.Join(", ", marks)}]";
}
