using ActorCluster.Generator.Misuse.Tracing;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.OldCopies;

// Reads and comparisons of old copies.
sealed partial class GrainTracer
{
    readonly StaleReads _stale = new();

    /// <summary>The delegate of the run that is being traced, or null for a handler.</summary>
    LaterRun? _running;

    /// <summary>Returns the reads that <see cref="FindLostChanges"/> has met, except those of a holder that loses a change too.</summary>
    public IEnumerable<StaleRead> FindStaleReads() => _stale.Find().Where(read => !_lost.Exists(change => change.Holder == read.Holder));

    protected override TracedValue Evaluate(IOperation operation) =>
        operation is IBinaryOperation { OperatorKind: BinaryOperatorKind.Equals or BinaryOperatorKind.NotEquals, OperatorMethod: null } comparison
            ? Compare(comparison)
            : base.Evaluate(operation);

    protected override void NoteUpdate(ISymbol field) => _stale.NoteUpdate(GrainSymbols.Display(field));

    protected override void NoteRead(TracedValue owner, string member, IOperation read)
    {
        foreach (var copy in owner.Objects.Where(traced => traced is { IsOldCopy: true, Place: not null }))
            NoteUse(owner, copy.PlaceOf(member), read);
    }

    TracedValue Compare(IBinaryOperation comparison)
    {
        NoteComparison(Trace(comparison.LeftOperand), Trace(comparison.RightOperand), comparison);
        return TracedValue.None;
    }

    void NoteLibraryReads(IOperation call, IMethodSymbol method, TracedValue target, TracedValue[] arguments)
    {
        if (method.Name == nameof(ReferenceEquals) && arguments.Length == 2) NoteComparison(arguments[0], arguments[1], call);
        if (!LibraryCall.IsContainer(method.ContainingType)) return;
        var collection = method.IsStatic ? arguments.FirstOrDefault() ?? TracedValue.None : target;
        NoteRead(collection, TracedMemory.Element, call);
        var searches = method.Name is "Contains" or "IndexOf" or "LastIndexOf" && arguments.Length == (method.IsStatic ? 2 : 1);
        if (searches && IsComparedByReference(method.Parameters.Last().Type)) NoteComparison(collection, arguments.Last(), call);
    }

    void NoteComparison(TracedValue first, TracedValue second, IOperation comparison)
    {
        if (IsCurrent(first) && IsOld(second)) NoteUse(second, place: null, comparison);
        else if (IsCurrent(second) && IsOld(first)) NoteUse(first, place: null, comparison);

        static bool IsOld(TracedValue value) => value.Objects.Any(traced => traced.IsOldCopy);
    }

    /// <summary>Background work cannot read the stored data itself, so what it has captured is meant as a snapshot.</summary>
    void NoteUse(TracedValue copy, string? place, IOperation use)
    {
        if (copy.Holder is not { } holder || SiteOf(use) is not { } site) return;
        if (holder.IsField && _running is not { IsKept: true }) _stale.NoteRead(new(site, holder, place, Timer: null));
        else if (!holder.IsField && _running is { IsTimer: true }) _stale.NoteRead(new(site, holder, place, _running.Syntax));
    }

    static bool IsCurrent(TracedValue value) => value.Objects.Any(traced => traced is { IsLoaded: true, IsOldCopy: false });

    static bool IsComparedByReference(ITypeSymbol type) => type.TypeKind == TypeKind.Class
        && SymbolRules.Hierarchy(type).All(level => level.SpecialType == SpecialType.System_Object || level.GetMembers("Equals").IsEmpty);
}
