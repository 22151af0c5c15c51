using ActorCluster.Generator.Interfaces;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse;

/// <summary>Recognizes grain classes, grain calls and the types that are generated for a service.</summary>
static class GrainSymbols
{
    const string Caller = "ActorCluster.IGrainCaller";

    public static bool IsGrainClass(ITypeSymbol type) => DerivesFrom(type, "ReplicatedGrain");

    public static bool IsInMemoryGrain(ITypeSymbol type) => DerivesFrom(type, "InMemoryGrain");

    public static bool IsDurableCollection(ITypeSymbol type) =>
        type.Name is "DurableDictionary" or "DurableList" or "DurableQueue" && StateChanges.IsInherited(type);

    /// <summary>Returns whether an operation calls a grain and returns a task for the reply.</summary>
    public static bool IsGrainCall(IInvocationOperation call)
    {
        if (!IsTask(call.Type) || call.Instance?.Type is not { } receiver) return false;
        if (Redeclarations.HasAttribute(call.TargetMethod, "OneWay")) return false;
        return IsReference(receiver) || (call.TargetMethod.Name == "CallAsync" && SymbolRules.IsAssignableTo(receiver, Caller));
    }

    /// <summary>Returns whether a function has the signature with which <c>Send</c>, reminders and timers record calls.</summary>
    public static bool RecordsCalls(IMethodSymbol function) =>
        function is { Parameters.Length: 1 } and ({ ReturnsVoid: true } or { MethodKind: MethodKind.AnonymousFunction or MethodKind.DelegateInvoke })
        && SymbolRules.NameOf(function.Parameters[0].Type) == Caller;

    public static bool IsServiceBase(INamedTypeSymbol type) =>
        IsGrainClass(type) && type.GetMembers("AddMethods").Any(member => member.IsOverride);

    public static bool IsTask(ITypeSymbol? type) =>
        type is { Name: "Task" or "ValueTask" } && SymbolNames.NamespaceOf(type) == "System.Threading.Tasks";

    public static IEnumerable<AttributeData> AttributesOf(ISymbol symbol, string name) =>
        symbol.GetAttributes().Where(attribute => SymbolRules.NameOf(attribute.AttributeClass) == name);

    public static string Display(ISymbol member) => $"{member.ContainingType.Name}.{member.Name}";

    static bool DerivesFrom(ITypeSymbol type, string name) =>
        SymbolRules.Hierarchy(type).Any(level => level.Name == name && SymbolNames.NamespaceOf(level) == "ActorCluster.Grains");

    /// <summary>Returns whether a type is a grain interface, or the reference class of a service.</summary>
    public static bool IsReference(ITypeSymbol type) => type switch
    {
        ITypeParameterSymbol parameter => parameter.ConstraintTypes.Any(InterfaceReader.IsGrainInterface),
        INamedTypeSymbol { TypeKind: TypeKind.Class } named => IsServiceReference(named),
        _ => InterfaceReader.IsGrainInterface(type),
    };

    static bool IsServiceReference(INamedTypeSymbol type) => type.Name.EndsWith("Reference", StringComparison.Ordinal)
        && type.InstanceConstructors.Any(c => c.Parameters.Length == 3 && SymbolRules.NameOf(c.Parameters[0].Type) == Caller);
}
