using ActorCluster.Generator.Misuse;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>Recognizes calls of grains and services. A method that may only await operations is not reported.</summary>
static class ForeignCalls
{
    const string NotRecorded = "is not recorded in the history. ";

    /// <summary>Returns the problem and its fix, or null.</summary>
    public static string? Describe(IOperation operation, INamedTypeSymbol owner)
    {
        if (ReadsService(operation, owner)) return NotRecorded + "Move it into flow.Step.";
        if (operation is not IInvocationOperation { TargetMethod: var method } call || !IsAsynchronous(method)) return null;
        if (WorkflowSymbols.IsOperation(method) || method.MethodKind == MethodKind.DelegateInvoke || IsOwn(method, owner)) return null;
        if (GrainSymbols.IsGrainCall(call)) return NotRecorded + "Move it into flow.Call.";
        return CallsService(call) ? NotRecorded + "Move it into flow.Step." : null;
    }

    /// <summary>A service that has asynchronous methods does I/O, so its other members can show what a step has done to it.</summary>
    public static bool ReadsService(IOperation use, INamedTypeSymbol owner)
    {
        var service = (use as IInvocationOperation)?.Instance ?? (use as IPropertyReferenceOperation)?.Instance;
        if (service?.Type is not { } type || use.Type is not { SpecialType: not SpecialType.System_Void } result) return false;
        if (!IsInjected(service) || !WorkflowSymbols.IsWorkflow(owner)) return false;
        var injected = owner.InstanceConstructors.SelectMany(constructor => constructor.Parameters, (_, parameter) => parameter.Type);
        if (!injected.Contains(type, SymbolEqualityComparer.Default) || type.TypeKind == TypeKind.Delegate || IsWorkflowHelper(type)) return false;

        // The asynchronous use of a task, a grain reference or another service is reported separately.
        var isData = !GrainSymbols.IsTask(result) && result.Name != "IAsyncEnumerable" && !HasAsynchronousMethods(result);
        return isData && HasAsynchronousMethods(type);
    }

    public static bool HasAsynchronousMethods(ITypeSymbol type) =>
        SymbolRules.Hierarchy(type).Concat(type.AllInterfaces).SelectMany(level => level.GetMembers().OfType<IMethodSymbol>()).Any(IsAsynchronous);

    static bool IsAsynchronous(IMethodSymbol method) =>
        method.OriginalDefinition.ReturnType is var result && (GrainSymbols.IsTask(result) || result.Name == "IAsyncEnumerable");

    static bool IsOwn(IMethodSymbol method, INamedTypeSymbol owner) => SymbolRules.Hierarchy(owner)
        .Any(level => SymbolEqualityComparer.Default.Equals(level.OriginalDefinition, method.ContainingType.OriginalDefinition));

    static bool CallsService(IInvocationOperation call)
    {
        if (SymbolRules.NameOf(ReceiverOf(call)?.Type) is "ActorCluster.IGrainCaller" or "ActorCluster.Workflows.IWorkflowHandle") return true;
        if (call.Arguments.Any(argument => CanCarryOperations(argument.Value.Type))) return false;
        var type = call.TargetMethod.ContainingType;
        if (SymbolRules.IsFramework(type)) return !OnlyCoordinates(type);
        if (ReceiverOf(call) is not { } receiver) return true;
        return IsInjected(receiver) && !IsWorkflowHelper(receiver.Type);
    }

    static bool OnlyCoordinates(INamedTypeSymbol type) => SymbolNames.NamespaceOf(type)
        is "System" or "System.Collections.Generic" or "System.Linq" or "System.Threading" or "System.Threading.Channels" or "System.Threading.Tasks";

    static IOperation? ReceiverOf(IInvocationOperation call) => call.TargetMethod.IsExtensionMethod ? call.Arguments[0].Value : call.Instance;

    /// <summary>An object that the workflow code has created may hold the context.</summary>
    static bool IsInjected(IOperation? value) => value switch
    {
        null or IInstanceReferenceOperation => true,
        IParameterReferenceOperation reference => reference.Parameter.ContainingSymbol is not IMethodSymbol { MethodKind: MethodKind.LambdaMethod },
        IMemberReferenceOperation member => IsInjected(member.Instance),
        IConversionOperation conversion => IsInjected(conversion.Operand),
        IInvocationOperation call => !call.Arguments.Any(argument => CanCarryOperations(argument.Value.Type)) && IsInjected(ReceiverOf(call)),
        _ => false,
    };

    static bool CanCarryOperations(ITypeSymbol? type) => IsContextOrTask(type) || IsWorkflowHelper(type);

    /// <summary>Recognizes a class that receives the context or asynchronous delegates, such as a list of compensations.</summary>
    static bool IsWorkflowHelper(ITypeSymbol? type) => type is not null && !SymbolRules.IsFramework(type) && SymbolRules.Hierarchy(type)
        .SelectMany(level => level.GetMembers().OfType<IMethodSymbol>())
        .Any(method => method.Parameters.Any(parameter => IsContextOrTask(parameter.Type)));

    static bool IsContextOrTask(ITypeSymbol? type) => WorkflowSymbols.IsContext(type) || WorkflowSymbols.HoldsTask(type);
}
