using ActorCluster.Generator.Misuse.Tracing;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.OldCopies;

/// <summary>A change to an old copy, at the innermost expression of the grain's class that causes it.</summary>
sealed record LostChange(SyntaxNode Site, Holder Holder, TracedObject Copy);

/// <summary>Follows references to stored data through the handlers of a grain class, and from one turn to later ones.</summary>
sealed partial class GrainTracer(INamedTypeSymbol grain, ProjectCode project) : CodeTracer(grain, project)
{
    readonly List<LostChange> _lost = [];
    readonly List<LostChange> _changesOfRun = [];
    readonly Queue<LaterRun> _later = [];

    public List<LostChange> FindLostChanges()
    {
        var interfaceMethods = GrainClass.AllInterfaces
            .SelectMany(contract => contract.GetMembers())
            .Select(GrainClass.FindImplementationForInterfaceMember)
            .OfType<IMethodSymbol>();
        var entries = SymbolRules.Hierarchy(GrainClass)
            .SelectMany(level => level.GetMembers().OfType<IMethodSymbol>())
            .Where(method => method.MethodKind == MethodKind.Constructor || OverridesRuntimeMethod(method))
            .Concat(interfaceMethods)
            .Select(OverrideOf)
            .Distinct<IMethodSymbol>(SymbolEqualityComparer.Default)
            .Where(method => Bodies.Of(method) is not null)
            .ToList();

        entries.ForEach(RunEntry);
        // In a second pass, each handler finds the copies that the handlers after it have left in fields.
        if (Memory.Reachable(Memory.Grain).Any(traced => traced.IsOldCopy || traced.Closure is not null)) entries.ForEach(RunEntry);
        return _lost;
    }

    void RunEntry(IMethodSymbol entry)
    {
        Run(() => Memory.NotePassedOn(Inline(entry, Memory.Grain, [.. entry.Parameters.Select(_ => Memory.New())], site: null)));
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
            Run(() => Invoke(TracedValue.Of(later.Delegate), [later.Argument ?? Memory.New()]), checksFields: !later.IsKept);
        }

        _running = null;
    }

    void Run(Action code, bool checksFields = true)
    {
        _changesOfRun.Clear();
        BeginRun();
        _stale.BeginRun();
        RunOwnFilter();
        code();
        _hasChangedOldCopy |= _changesOfRun.Count > 0;
        if (HasGivenUp)
        {
            _stale.DiscardRun();
            return;
        }

        var kept = Memory.EndRun().SelectMany(value => Memory.Reachable(value));
        foreach (var closure in kept.Where(traced => traced.Closure is { WasInvoked: false } && !Memory.IsFromEarlierRun(traced)))
            _later.Enqueue(new(closure, Argument: null, IsKept: true));
        _lost.AddRange(_changesOfRun.Where(change => !Memory.IsStoredAgain(change.Copy) && (checksFields || !change.Holder.IsField)));
    }

    /// <summary>A grain that is its own filter can refresh its fields before each call.</summary>
    void RunOwnFilter()
    {
        var filter = GrainClass.AllInterfaces.FirstOrDefault(contract => contract.Name == "IIncomingGrainFilter");
        if (filter?.GetMembers("InvokeAsync").FirstOrDefault() is not { } declared) return;
        if (GrainClass.FindImplementationForInterfaceMember(declared) is IMethodSymbol method)
            Inline(OverrideOf(method), Memory.Grain, [], site: null);
    }

    /// <summary>A scalar cannot be an old copy. Neither can a reference to a grain or an observer, which holds only an address.</summary>
    protected override bool IsTraced(ITypeSymbol type) =>
        !type.IsUnmanagedType && type.SpecialType != SpecialType.System_String && !GrainSymbols.IsReference(type) && !IsObserver(type);

    /// <summary>An observer runs outside the grain, on copies of the arguments.</summary>
    protected override List<T> ImplementationsOf<T>(T member) => IsObserver(member.ContainingType) ? [member] : base.ImplementationsOf(member);

    static bool IsObserver(ITypeSymbol type) =>
        type.TypeKind == TypeKind.Interface && SymbolRules.IsAssignableTo(type, "ActorCluster.IGrainObserver");

    protected override void NoteChange(TracedValue changed, IOperation change, string member = TracedMemory.Element)
    {
        // A getter that fills a cache does not change the data.
        if (Frames.Any(frame => frame.Function.MethodKind == MethodKind.PropertyGet)) return;
        _stale.NoteChange(changed, member);
        if (SiteOf(change) is not { } site) return;
        if (changed.Objects.FirstOrDefault(traced => traced.IsOldCopy) is { } copy)
            _changesOfRun.Add(new(site, changed.Holder ?? new("The result of RunTurnAsync", IsField: false), copy));
        foreach (var frame in Frames.Where(frame => frame is { HasAwaited: true, UnawaitedArguments: not null }))
        {
            if (Memory.Reachable(frame.UnawaitedArguments!).Intersect(changed.Objects).FirstOrDefault(traced => traced.IsLoaded) is { } given)
                _changesOfRun.Add(new(site, new($"An argument of the unawaited method {frame.Function.Name}", IsField: false), given));
        }
    }

    SyntaxNode? SiteOf(IOperation operation) => Frames.Select(frame => frame.Site).Prepend(operation).FirstOrDefault(IsInGrainClass)?.Syntax;

    bool IsInGrainClass(IOperation? operation) => operation is not null && GrainClass.DeclaringSyntaxReferences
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
