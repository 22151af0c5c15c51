using ActorCluster.Generator.Misuse.Tracing;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.OldCopies;

// A method is inert if it neither keeps nor returns an object that it gets, so that no old copy can result from it. That is decided once for a
// compilation. Otherwise, every grain would trace every implementation of the services that it shares with other grains.
sealed partial class GrainTracer
{
    bool _hasSkippedCall;
    bool _hasChangedOldCopy;
    bool _hasStartedOtherTurn;

    public bool SkipsInertCalls { get; init; }

    /// <summary>Gets whether a skipped call may matter after all. It may change a member that an old copy shows, or pass a clone on.</summary>
    public bool NeedsFullTrace => _hasSkippedCall && (_hasChangedOldCopy || _stale.HasReads);

    bool TrySkip(IOperation call, IMethodSymbol method, TracedValue inputs)
    {
        if (!SkipsInertCalls || !Project.IsInert(method, function => new GrainTracer(function.ContainingType, Project).IsInert(function)))
            return false;

        // A change after an await is lost if the turn has ended by then.
        if (IsUnawaited(method, call) || Frames.Any(frame => frame.UnawaitedArguments is not null)) return false;

        // The decision covers plain data only. The grain's memory includes the static fields, which any method can read.
        if (Memory.ReachesStoredData(Memory.Grain) || !Memory.Reachable(inputs).All(IsPlainData)) return false;
        _hasSkippedCall = true;
        return true;
    }

    bool IsPlainData(TracedObject traced) => !traced.IsOldCopy && traced.Closure is null && traced != Memory.Grain.Objects[0];

    /// <summary>Traces a method with inputs that are both stored data and services in fields, so that no use of them is overlooked.</summary>
    bool IsInert(IMethodSymbol method)
    {
        if (method.MethodKind is not (MethodKind.Ordinary or MethodKind.ExplicitInterfaceImplementation)) return false;
        if (method.Parameters.Any(parameter => parameter.RefKind != RefKind.None)) return false;

        BeginRun();
        _stale.BeginRun();
        var result = Inline(method, AnyInput(), [.. method.Parameters.Select(_ => AnyInput())], site: null);
        if (HasGivenUp || _hasStartedOtherTurn || _changesOfRun.Count > 0 || Memory.HasAddedReferences) return false;

        // One new object can stand for the result only if that has no parts.
        var returned = Memory.Reachable(result).ToList();
        return returned.Count <= 1 && !returned.Exists(Memory.IsFromEarlierRun) && !Memory.ReachesStoredData(result);

        static TracedValue AnyInput() => TracedValue.Of(new(turn: 0) { IsLoaded = true }) with { Holder = new("An input", IsField: true) };
    }
}
