using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.Tracing;

/// <summary>What the tracers of all grains of a compilation share, so that no grain repeats a search. This class is thread-safe.</summary>
sealed class ProjectCode(Compilation compilation)
{
    readonly ConcurrentDictionary<ISymbol, Lazy<bool>> _inertMethods = new(SymbolEqualityComparer.Default);
    int _tracedCalls;

    public SourceBodies Bodies { get; } = new(compilation);

    public Implementations Implementations { get; } = new(compilation);

    /// <summary>Gets the number of bound functions, traced calls and examined types. It must grow linearly with the project.</summary>
    public int Work => Bodies.BoundFunctions + _tracedCalls + Implementations.ExaminedTypes;

    public void CountTracedCall() => Interlocked.Increment(ref _tracedCalls);

    /// <summary>Returns whether a method neither keeps nor returns its inputs. Only the first request for a method runs the decision.</summary>
    public bool IsInert(IMethodSymbol method, Func<IMethodSymbol, bool> decide) =>
        _inertMethods.GetOrAdd(method.OriginalDefinition, _ => new(() => decide(method.OriginalDefinition))).Value;
}
