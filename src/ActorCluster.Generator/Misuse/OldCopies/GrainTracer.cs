using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.OldCopies;

/// <summary>A change to an old copy, at the innermost expression of the grain's class that causes it.</summary>
sealed record LostChange(SyntaxNode Site, Holder Holder, TracedObject Copy);

/// <summary>
/// Follows references through the handlers of a grain class, by abstract interpretation. It visits each branch and each loop once. What it cannot
/// follow counts as a new object, so that doubt causes no warning.
/// </summary>
sealed partial class GrainTracer(INamedTypeSymbol grain, SourceBodies bodies, Implementations implementations)
{
    const int MaxStepsPerRun = 20_000;
    const int MaxNesting = 200;

    readonly TracedMemory _memory = new();
    readonly List<LostChange> _lost = [];
    readonly List<LostChange> _changesOfRun = [];
    readonly Queue<LaterRun> _later = [];
    int _steps;
    int _nesting;

    bool HasGivenUp => _steps > MaxStepsPerRun;

    public List<LostChange> FindLostChanges()
    {
        var interfaceMethods = grain.AllInterfaces
            .SelectMany(contract => contract.GetMembers())
            .Select(grain.FindImplementationForInterfaceMember)
            .OfType<IMethodSymbol>();
        var entries = SymbolRules.Hierarchy(grain)
            .SelectMany(level => level.GetMembers().OfType<IMethodSymbol>())
            .Where(method => method.MethodKind == MethodKind.Constructor || OverridesRuntimeMethod(method))
            .Concat(interfaceMethods)
            .Select(OverrideOf)
            .Distinct<IMethodSymbol>(SymbolEqualityComparer.Default)
            .Where(method => bodies.Of(method) is not null)
            .ToList();

        entries.ForEach(RunEntry);
        // In a second pass, each handler finds the copies that the handlers after it have left in fields.
        if (_memory.Reachable(_memory.Grain).Any(traced => traced.IsOldCopy || traced.Closure is not null)) entries.ForEach(RunEntry);
        return _lost;
    }

    void RunEntry(IMethodSymbol entry)
    {
        Run(() => _memory.NotePassedOn(Inline(entry, _memory.Grain, [.. entry.Parameters.Select(_ => _memory.New())], site: null)));
        RunLaterDelegates();
    }

    static bool OverridesRuntimeMethod(IMethodSymbol method) => method.OverriddenMethod is { } overridden
        && (StateChanges.IsInherited(overridden) || GrainSymbols.IsServiceBase(overridden.ContainingType) || OverridesRuntimeMethod(overridden));

    void RunLaterDelegates()
    {
        // A timer may start itself again.
        HashSet<SyntaxNode> visited = [];
        while (_later.Count > 0)
        {
            var later = _running = _later.Dequeue();
            if (!visited.Add(later.Syntax)) continue;
            // The caller of a delegate in a field may refresh other fields first, so only the captured variables are known to be old.
            Run(() => Invoke(TracedValue.Of(later.Delegate), [later.Argument ?? _memory.New()]), checksFields: !later.IsKept);
        }

        _running = null;
    }

    void Run(Action code, bool checksFields = true)
    {
        _steps = 0;
        _changesOfRun.Clear();
        _memory.BeginRun();
        _stale.BeginRun();
        RunOwnFilter();
        code();
        if (HasGivenUp)
        {
            _stale.DiscardRun();
            return;
        }

        var kept = _memory.EndRun().SelectMany(value => _memory.Reachable(value));
        foreach (var closure in kept.Where(traced => traced.Closure is { WasInvoked: false } && !_memory.IsFromEarlierRun(traced)))
            _later.Enqueue(new(closure, Argument: null, IsKept: true));
        _lost.AddRange(_changesOfRun.Where(change => !_memory.IsStoredAgain(change.Copy) && (checksFields || !change.Holder.IsField)));
    }

    /// <summary>A grain that is its own filter can refresh its fields before each call.</summary>
    void RunOwnFilter()
    {
        var filter = grain.AllInterfaces.FirstOrDefault(contract => contract.Name == "IIncomingGrainFilter");
        if (filter?.GetMembers("InvokeAsync").FirstOrDefault() is not { } declared) return;
        if (grain.FindImplementationForInterfaceMember(declared) is IMethodSymbol method) Inline(OverrideOf(method), _memory.Grain, [], site: null);
    }

    void NoteChange(TracedValue changed, IOperation change, string member = TracedMemory.Element)
    {
        // A getter that fills a cache does not change the data.
        if (_frames.Any(frame => frame.Function.MethodKind == MethodKind.PropertyGet)) return;
        _stale.NoteChange(changed, member);
        if (SiteOf(change) is not { } site) return;
        if (changed.Objects.FirstOrDefault(traced => traced.IsOldCopy) is { } copy)
            _changesOfRun.Add(new(site, changed.Holder ?? new("The result of RunTurnAsync", IsField: false), copy));
        foreach (var frame in _frames.Where(frame => frame is { HasAwaited: true, UnawaitedArguments: not null }))
        {
            if (_memory.Reachable(frame.UnawaitedArguments!).Intersect(changed.Objects).FirstOrDefault(traced => traced.IsLoaded) is { } given)
                _changesOfRun.Add(new(site, new($"An argument of the unawaited method {frame.Function.Name}", IsField: false), given));
        }
    }

    SyntaxNode? SiteOf(IOperation operation) => _frames.Select(frame => frame.Site).Prepend(operation).FirstOrDefault(IsInGrainClass)?.Syntax;

    bool IsInGrainClass(IOperation? operation) => operation is not null && grain.DeclaringSyntaxReferences
        .Any(part => part.SyntaxTree == operation.Syntax.SyntaxTree && part.Span.Contains(operation.Syntax.Span));

    /// <summary>A delegate that runs after the turn that has created it.</summary>
    /// <param name="Delegate">The delegate.</param>
    /// <param name="Argument">The state object of a timer or a task, or null.</param>
    /// <param name="IsKept">Whether the delegate is in a field or an event, so that its caller is unknown.</param>
    sealed record LaterRun(TracedObject Delegate, TracedValue? Argument, bool IsKept)
    {
        public bool IsTimer { get; init; }

        public SyntaxNode Syntax => Delegate.Closure!.Creation.Syntax;
    }
}
