using System.Collections.Concurrent;
using ActorCluster.Generator.Interfaces;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse;

/// <summary>The methods of a compilation that the runtime may call as handlers. This class is thread-safe.</summary>
sealed class HandlerSet
{
    readonly ConcurrentDictionary<ISymbol, bool> _methods = new(SymbolEqualityComparer.Default);

    public void AddImplementations(INamedTypeSymbol type)
    {
        foreach (var member in type.AllInterfaces.Where(InterfaceReader.IsGrainInterface).SelectMany(InterfaceReader.MembersOf))
            Add(type.FindImplementationForInterfaceMember(member) as IMethodSymbol);
    }

    /// <summary>A delegate may reach <c>On</c> or <c>OnEvent</c> indirectly, so it counts unless its receiver is known to only run it.</summary>
    public void AddDelegate(IDelegateCreationOperation creation)
    {
        if (creation.Parent is IArgumentOperation { Parent: IInvocationOperation receiver } && OnlyRuns(receiver.TargetMethod)) return;
        Add(creation.Target is IAnonymousFunctionOperation lambda ? lambda.Symbol : (creation.Target as IMethodReferenceOperation)?.Method);
    }

    public bool MayContain(IMethodSymbol method)
    {
        var root = RootOf(method);
        if (_methods.ContainsKey(root)) return true;
        var type = root.ContainingType;
        // Any other interface can be the base of a grain interface.
        if (type.TypeKind == TypeKind.Interface) return !root.IsStatic && !SymbolRules.IsAssignableTo(type, "ActorCluster.IGrainObserver");
        if (!GrainSymbols.IsGrainClass(type) || type.ContainingAssembly.Name == "ActorCluster.Grains") return false;
        return (root.IsVirtual && GrainSymbols.IsServiceBase(type)) || MayBeRegisteredElsewhere(root, method.ContainingAssembly);
    }

    /// <summary>A base class or a derived class in another assembly can register the method.</summary>
    static bool MayBeRegisteredElsewhere(IMethodSymbol root, IAssemblySymbol assembly) =>
        !SymbolEqualityComparer.Default.Equals(root.ContainingAssembly, assembly) || root is
        {
            DeclaredAccessibility: Accessibility.Public or Accessibility.Protected or Accessibility.ProtectedOrInternal,
            ContainingType: { IsAbstract: true, DeclaredAccessibility: Accessibility.Public },
        };

    static bool OnlyRuns(IMethodSymbol receiver) =>
        receiver.Name == "RunTransactionAsync" || (receiver.IsStatic && SymbolRules.IsFramework(receiver.ContainingType));

    /// <summary>Returns the declaration that stands for a method and all its overrides.</summary>
    static IMethodSymbol RootOf(IMethodSymbol method) =>
        method.OverriddenMethod is { } overridden ? RootOf(overridden) : (method.PartialDefinitionPart ?? method).OriginalDefinition;

    void Add(IMethodSymbol? method)
    {
        if (method is not null) _methods[RootOf(method)] = true;
    }
}
