using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Misuse.Delegates;

/// <summary>The code of one grain class. It finds what a variable can hold and what a delegate runs, regardless of the order of statements.</summary>
/// <param name="grain">The class.</param>
/// <param name="operations">All operations in its declarations.</param>
/// <param name="bodies">Finds the code of its helpers, which a base class can declare.</param>
sealed class GrainCode(INamedTypeSymbol grain, List<IOperation> operations, SourceBodies bodies)
{
    readonly Lazy<ILookup<ISymbol?, IOperation>> _values = new(() =>
        operations.SelectMany(AssignmentsIn).ToLookup(found => found.Variable, found => found.Value, SymbolEqualityComparer.Default));

    public INamedTypeSymbol Class => grain;

    public List<IOperation> Operations => operations;

    /// <summary>Returns the local, the parameter, or the field or property of the grain that an operation names, or null.</summary>
    public static ISymbol? VariableOf(IOperation? value) => value switch
    {
        ILocalReferenceOperation local => local.Local,
        IParameterReferenceOperation parameter => parameter.Parameter,
        IFieldReferenceOperation field when IsThis(field.Instance) => field.Field,
        IPropertyReferenceOperation property when IsThis(property.Instance) => property.Property,
        _ => null,
    };

    public static bool IsThis(IOperation? value) =>
        value is IInstanceReferenceOperation { ReferenceKind: InstanceReferenceKind.ContainingTypeInstance };

    public static IEnumerable<IOperation> AncestorsOf(IOperation operation)
    {
        for (var parent = operation.Parent; parent is not null; parent = parent.Parent) yield return parent;
    }

    /// <summary>Returns the member, the local function or the lambda whose code contains an operation.</summary>
    public static IOperation FunctionAround(IOperation operation) =>
        AncestorsOf(operation).First(outer => outer is IAnonymousFunctionOperation or ILocalFunctionOperation || outer.Parent is null);

    /// <summary>Returns the expressions that a value can come from, following conversions and assignments.</summary>
    public IEnumerable<IOperation> SourcesOf(IOperation value) => SourcesOf(value, []);

    /// <summary>Returns the operations that a delegate runs, including those of the grain's helpers that it reaches.</summary>
    public List<IOperation> ReachedBy(IOperation value)
    {
        var reached = new List<IOperation>();
        var visited = new HashSet<ISymbol>(SymbolEqualityComparer.Default);
        foreach (var source in SourcesOf(value))
        {
            if (source is IAnonymousFunctionOperation or IMethodReferenceOperation) Visit(source);
            else if (IsThis(source)) ObserverMethods(value.Type).ForEach(Follow);
        }

        return reached;

        void Visit(IOperation operation)
        {
            // A local function runs only where it is used, and a delegate that is passed on gets a turn or a check of its own.
            if (operation is ILocalFunctionOperation or INameOfOperation) return;
            if (operation is IDelegateCreationOperation { Parent: { } parent } && RunsElsewhere(parent)) return;
            reached.Add(operation);
            foreach (var child in operation.ChildOperations) Visit(child);
            Follow(HelperOf(operation));
        }

        void Follow(IMethodSymbol? helper)
        {
            if (helper is not null && visited.Add(helper.OriginalDefinition) && bodies.Of(helper) is { } body) Visit(body);
        }
    }

    /// <summary>Returns the function of the grain that an operation calls or passes on, or null.</summary>
    public static IMethodSymbol? HelperOf(IOperation use) => use switch
    {
        IInvocationOperation call when IsOwn(call.TargetMethod, call.Instance) => call.TargetMethod,
        IMethodReferenceOperation group when IsOwn(group.Method, group.Instance) => group.Method,
        IPropertyReferenceOperation { Property: var property } reference when IsThis(reference.Instance) =>
            use.Parent is IAssignmentOperation assignment && assignment.Target == use ? property.SetMethod : property.GetMethod,
        _ => null,
    };

    static bool RunsElsewhere(IOperation use) => use is IEventAssignmentOperation || (use is IArgumentOperation { Parent: { } receiver }
        && (BackgroundDelegates.NameOf(receiver) is not null
            || (receiver is IInvocationOperation { TargetMethod: { Name: "StartTimer" or "RunTurnAsync" } method }
                && StateChanges.IsInherited(method))));

    static bool IsOwn(IMethodSymbol method, IOperation? instance) => method.MethodKind == MethodKind.LocalFunction || IsThis(instance);

    static IEnumerable<(ISymbol? Variable, IOperation Value)> AssignmentsIn(IOperation operation) => operation switch
    {
        IVariableDeclaratorOperation { Initializer: { } initializer } local => [(local.Symbol, initializer.Value)],
        IFieldInitializerOperation fields => fields.InitializedFields.Select(field => ((ISymbol?)field, fields.Value)),
        IPropertyInitializerOperation properties => properties.InitializedProperties.Select(property => ((ISymbol?)property, properties.Value)),
        ISimpleAssignmentOperation or ICoalesceAssignmentOperation when operation is IAssignmentOperation assignment =>
            [(VariableOf(assignment.Target), assignment.Value)],
        IDeconstructionAssignmentOperation { Target: ITupleOperation targets } all when Unconverted(all.Value) is ITupleOperation values =>
            targets.Elements.Zip(values.Elements, (target, value) => (VariableOf(target), value)),
        _ => [],
    };

    static IOperation Unconverted(IOperation value) => value switch
    {
        IConversionOperation conversion => Unconverted(conversion.Operand),
        IDelegateCreationOperation creation => Unconverted(creation.Target),
        _ => value,
    };

    IEnumerable<IOperation> SourcesOf(IOperation given, HashSet<IOperation> visited)
    {
        var value = Unconverted(given);
        if (!visited.Add(value)) return [];
        return VariableOf(value) is { } variable && _values.Value.Contains(variable)
            ? _values.Value[variable].SelectMany(assigned => SourcesOf(assigned, visited))
            : [value];
    }

    /// <summary>Returns the methods that run if the grain passes itself as an <see cref="IObserver{T}"/>.</summary>
    List<IMethodSymbol> ObserverMethods(ITypeSymbol? passedAs) => passedAs is not null && SymbolNames.Of(passedAs) == "System.IObserver"
        ? [.. passedAs.GetMembers().Select(grain.FindImplementationForInterfaceMember).OfType<IMethodSymbol>()]
        : [];
}
