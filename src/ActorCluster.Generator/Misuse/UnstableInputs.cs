using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse;

/// <summary>Searches a getter, and the members in source that it uses, for an input that can change while the state stays the same.</summary>
/// <param name="compilation">The project.</param>
/// <param name="includesStatics">Whether a static member that can be set counts, in addition to the clock and randomness.</param>
/// <param name="ct">Cancels the search.</param>
sealed class UnstableInputs(Compilation compilation, bool includesStatics, CancellationToken ct)
{
    public const string Clock = "the clock";
    public const string Randomness = "randomness";

    readonly SourceBodies _bodies = new(compilation, ct);
    readonly HashSet<ISymbol> _visited = new(SymbolEqualityComparer.Default);

    /// <summary>Describes the first such input, or returns null.</summary>
    public string? Find(ISymbol member)
    {
        if (!_visited.Add(member.OriginalDefinition)) return null;
        if (KindOf(member) is { } kind) return $"{kind} ({GrainSymbols.Display(member)})";
        return CodeOf(member).SelectMany(MembersUsedBy).Select(Find).FirstOrDefault(found => found is not null);
    }

    /// <summary>Returns <see cref="Clock"/> or <see cref="Randomness"/> for a member that reads one of them, or null.</summary>
    public static string? SourceOf(ISymbol member) => (SymbolRules.NameOf(member.ContainingType), member.Name) switch
    {
        ("System.DateTime" or "System.DateTimeOffset", "Now" or "UtcNow" or "Today")
            or ("System.TimeProvider", "GetUtcNow" or "GetLocalNow" or "GetTimestamp" or "GetElapsedTime")
            or ("System.Environment", "TickCount" or "TickCount64")
            or ("System.Diagnostics.Stopwatch", _)
            or ("ActorCluster.Grains.Turn" or "ActorCluster.Grains.ReplicatedGrain", "Now") => Clock,
        ("System.Guid", "NewGuid" or "CreateVersion7")
            or ("System.Random", "Shared")
            or ("System.Security.Cryptography.RandomNumberGenerator", _) => Randomness,
        ("System.Random", ".ctor") when member is IMethodSymbol { Parameters.IsEmpty: true } => Randomness,
        _ => null,
    };

    string? KindOf(ISymbol member) => SourceOf(member) ?? (includesStatics && member.IsStatic && IsMutable(member) ? "mutable static state" : null);

    /// <summary>A read-only field that holds a collection is usually a constant table, so it does not count.</summary>
    static bool IsMutable(ISymbol member) => member switch
    {
        IFieldSymbol field => field is { IsReadOnly: false, IsConst: false } || SymbolRules.NameOf(field.Type) == "System.Random",
        IPropertySymbol property => property.SetMethod is not null,
        _ => false,
    };

    /// <summary>The initializer of an instance member does not count, because its result is stored.</summary>
    IEnumerable<IOperation> CodeOf(ISymbol member)
    {
        var method = member is IPropertySymbol property ? (property.PartialImplementationPart ?? property).GetMethod : member as IMethodSymbol;
        var initializers = member.IsStatic && member is not IMethodSymbol ? _bodies.InitializersIn(member) : [];
        var body = _bodies.Of(method) ?? _bodies.OfPrimaryConstructor(method);
        return body is null ? initializers : initializers.Prepend(body);
    }

    static IEnumerable<ISymbol> MembersUsedBy(IOperation operation)
    {
        if (operation is INameOfOperation or IThrowOperation) return [];
        var inner = operation.ChildOperations.SelectMany(MembersUsedBy);
        return MemberOf(operation) is { } member ? inner.Prepend(member) : inner;
    }

    public static ISymbol? MemberOf(IOperation operation) => operation switch
    {
        IMemberReferenceOperation reference => reference.Member,
        IInvocationOperation call => call.TargetMethod,
        IObjectCreationOperation creation => creation.Constructor,
        IBinaryOperation binary => binary.OperatorMethod,
        IUnaryOperation unary => unary.OperatorMethod,
        IConversionOperation conversion => conversion.OperatorMethod,
        _ => null,
    };
}
