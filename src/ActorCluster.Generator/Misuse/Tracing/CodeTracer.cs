using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.Tracing;

/// <summary>
/// Follows values through the code of a grain class, by abstract interpretation. It visits each branch and each loop once. What it cannot follow
/// counts as a new object, so that doubt causes no warning.
/// </summary>
abstract partial class CodeTracer(INamedTypeSymbol grain, ProjectCode project)
{
    const int MaxStepsPerRun = 20_000;
    const int MaxNesting = 200;

    int _steps;
    int _nesting;

    protected INamedTypeSymbol GrainClass => grain;

    protected ProjectCode Project => project;

    protected SourceBodies Bodies => project.Bodies;

    protected TracedMemory Memory { get; } = new();

    protected bool HasGivenUp => _steps > MaxStepsPerRun;

    protected void BeginRun()
    {
        _steps = 0;
        Memory.BeginRun();
    }

    protected TracedValue Trace(IOperation? operation)
    {
        if (_nesting > MaxNesting) _steps = MaxStepsPerRun;
        if (operation is null || Memory.Path.HasLeft) return TracedValue.None;
        _steps++;
        if (HasGivenUp) return TracedValue.None;

        _nesting++;
        var value = Evaluate(operation);
        _nesting--;
        if (operation.Type is not { } type) return value;
        if (GrainSymbols.IsDurableCollection(type)) return TracedMemory.Store(type.WithNullableAnnotation(default).ToDisplayString());
        return IsTraced(type) ? value : TracedValue.None;
    }

    /// <summary>Returns whether the values of a type matter to the check.</summary>
    protected abstract bool IsTraced(ITypeSymbol type);

    /// <summary>Returns the members that a use of a member may run. Each is traced as a branch.</summary>
    protected virtual List<T> ImplementationsOf<T>(T member)
        where T : class, ISymbol => project.Implementations.Of(member);

    protected virtual void NoteRead(TracedValue owner, string member, IOperation read)
    {
    }

    protected virtual void NoteChange(TracedValue changed, IOperation change, string member = TracedMemory.Element)
    {
    }

    /// <summary>Notes that the code has assigned a field of the grain.</summary>
    protected virtual void NoteUpdate(ISymbol field)
    {
    }
}
