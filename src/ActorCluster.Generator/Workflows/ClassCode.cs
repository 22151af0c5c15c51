using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Workflows;

/// <summary>The code of one class: its methods, initializers, local functions and lambdas. This class is thread-safe.</summary>
sealed class ClassCode(INamedTypeSymbol type)
{
    readonly ConcurrentDictionary<ISymbol, IOperation> _bodies = new(SymbolEqualityComparer.Default);
    readonly ConcurrentQueue<IOperation> _blocks = new();
    readonly ConcurrentQueue<IOperation> _steps = new();

    public INamedTypeSymbol Type => type;

    public IEnumerable<IOperation> Operations => _blocks.SelectMany(block => block.DescendantsAndSelf());

    /// <summary>Gets the delegates that the class passes to <c>Step</c> and <c>Call</c>.</summary>
    public IEnumerable<IOperation> Steps => _steps;

    public IEnumerable<IMethodSymbol> FunctionsWithContext =>
        _bodies.Keys.OfType<IMethodSymbol>().Where(function => function.Parameters.Any(parameter => WorkflowSymbols.IsContext(parameter.Type)));

    public void Add(ISymbol member, IEnumerable<IOperation> blocks)
    {
        // A nested class is analyzed separately.
        if (!SymbolEqualityComparer.Default.Equals(member.ContainingType, type)) return;
        foreach (var block in blocks.Where(block => block is IBlockOperation or IFieldInitializerOperation or IPropertyInitializerOperation))
        {
            _bodies[(member as IMethodSymbol)?.PartialDefinitionPart ?? member] = block;
            _blocks.Enqueue(block);
            foreach (var operation in block.Descendants()) AddPart(operation);
        }
    }

    /// <summary>Returns the body of a function, the initializer of a member or of a delegate variable, or null.</summary>
    public IOperation? BodyOf(ISymbol symbol) => _bodies.TryGetValue(symbol.OriginalDefinition, out var body) ? body : null;

    void AddPart(IOperation operation)
    {
        if (WorkflowSymbols.StepOf(operation) is { } step) _steps.Enqueue(step);
        if (operation is IAnonymousFunctionOperation lambda) _bodies[lambda.Symbol] = lambda.Body;
        if (operation is ILocalFunctionOperation { Body: { } body } function) _bodies[function.Symbol] = body;
        if (operation is IVariableDeclaratorOperation { Initializer.Value: IDelegateCreationOperation creation } variable)
            _bodies[variable.Symbol] = creation.Target;
    }
}
