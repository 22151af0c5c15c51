using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.Tracing;

/// <summary>What the tracers of all grains of a compilation share, so that no grain repeats a search. This class is thread-safe.</summary>
sealed class ProjectCode(Compilation compilation)
{
    public SourceBodies Bodies { get; } = new(compilation);

    public Implementations Implementations { get; } = new(compilation);

    /// <summary>Gets how many functions were bound and how many types were examined. It must grow linearly with the project.</summary>
    public int Work => Bodies.BoundFunctions + Implementations.ExaminedTypes;
}
