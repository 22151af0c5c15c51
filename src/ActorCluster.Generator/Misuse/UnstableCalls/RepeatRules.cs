using ActorCluster.Generator.Interfaces;
using ActorCluster.Generator.Misuse.Tracing;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.UnstableCalls;

/// <summary>Decides from attributes which handlers must make the same calls in every run, and which callees accept other values.</summary>
static class RepeatRules
{
    /// <summary>Returns whether no call of an earlier run of a handler can have taken effect. Only one run of a transaction commits.</summary>
    public static bool HasOneRun(IMethodSymbol handler) =>
        WithOverridden(handler).Any(method => Has(method, "Transaction") || Has(method, "AtMostOnce"));

    public static bool IsReentrant(IMethodSymbol handler, INamedTypeSymbol grain)
    {
        var declared = grain.AllInterfaces.SelectMany(contract => contract.GetMembers(handler.Name.Split('.').Last()));
        return declared.Concat(WithOverridden(handler)).Concat(SymbolRules.Hierarchy(grain)).Concat(grain.AllInterfaces)
            .Any(place => WireNames.Attributes(place, "Reentrant").Any());
    }

    /// <summary>Returns the methods of a class's grain interfaces and services that must make the same calls when they run again.</summary>
    public static IEnumerable<IMethodSymbol> RepeatedMethodsOf(INamedTypeSymbol grain)
    {
        var declared = grain.AllInterfaces.Where(InterfaceReader.IsGrainInterface).SelectMany(InterfaceReader.MembersOf).OfType<IMethodSymbol>();
        var exempt = declared.Where(method => HasOneRun(method) || Has(method, "Repeatable")).ToList();
        var implementations = declared
            .Where(method => !exempt.Exists(other => Overloads.HaveSameSignature(other, method)))
            .Select(grain.FindImplementationForInterfaceMember);
        var overrides = SymbolRules.Hierarchy(grain).SelectMany(level => level.GetMembers()).OfType<IMethodSymbol>().Where(OverridesService);
        return implementations.OfType<IMethodSymbol>().Concat(overrides);
    }

    /// <summary>Returns whether a method that is called through a reference is repeatable, or read-only there or in a class of the project.</summary>
    public static bool AcceptsOtherValues(IMethodSymbol callee, Implementations implementations)
    {
        if (Has(callee, "Repeatable") || Has(callee, "ReadOnly")) return true;
        var handlers = callee.ContainingType.TypeKind == TypeKind.Interface
            ? HandlersOfInterface(callee, implementations)
            : HandlersOfService(callee, implementations);
        return handlers.SelectMany(WithOverridden).Any(handler => Has(handler, "ReadOnly"));
    }

    static IEnumerable<IMethodSymbol> HandlersOfInterface(IMethodSymbol callee, Implementations implementations) =>
        from type in implementations.TypesDerivedFrom(callee.ContainingType)
        from handler in Implementations.ImplementationsIn(type, callee).OfType<IMethodSymbol>()
        select handler;

    /// <summary><c>CartReference.AddAsync</c> calls the override of <c>CartBase.Add</c> or of <c>CartBase.AddAsync</c>.</summary>
    static IEnumerable<IMethodSymbol> HandlersOfService(IMethodSymbol callee, Implementations implementations) =>
        from service in callee.ContainingNamespace.GetTypeMembers().Where(type => type.Name.EndsWith("Base", StringComparison.Ordinal))
        where service.Name.Substring(0, service.Name.Length - "Base".Length) + "Reference" == callee.ContainingType.Name
        from type in implementations.TypesDerivedFrom(service)
        from handler in SymbolRules.Hierarchy(type).SelectMany(level => level.GetMembers()).OfType<IMethodSymbol>()
        where handler.IsOverride && (handler.Name == callee.Name || handler.Name + "Async" == callee.Name)
        select handler;

    static bool OverridesService(IMethodSymbol method) =>
        method.IsOverride && GrainSymbols.IsServiceBase(WithOverridden(method).Last().ContainingType);

    static IEnumerable<IMethodSymbol> WithOverridden(IMethodSymbol method)
    {
        for (var level = method; level is not null; level = level.OverriddenMethod) yield return level;
    }

    static bool Has(IMethodSymbol method, string attribute) => Redeclarations.HasAttribute(method, attribute);
}
