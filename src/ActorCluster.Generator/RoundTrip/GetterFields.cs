using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.RoundTrip;

/// <summary>The instance fields that the getter of a property uses. The serializer reads the same facts from the getter's IL.</summary>
/// <param name="Used">The fields that it reads or assigns.</param>
/// <param name="Cache">The field in which it caches a value that it computes from other members, or null.</param>
sealed record GetterFields(IReadOnlyList<IFieldSymbol> Used, IFieldSymbol? Cache)
{
    /// <summary>Gets the only field that it assigns, if that field can be null.</summary>
    public IFieldSymbol? Filled { get; private init; }

    public static GetterFields Of(IPropertySymbol property, Compilation compilation, CancellationToken ct)
    {
        var usesOfThis = OperationsOf(property.GetMethod, compilation, ct)
            .OfType<IInstanceReferenceOperation>().Where(use => use.ReferenceKind == InstanceReferenceKind.ContainingTypeInstance).ToList();
        var fields = usesOfThis.Select(use => use.Parent).OfType<IFieldReferenceOperation>().ToList();
        var assigned = fields.Where(use => use.Parent is IAssignmentOperation assignment && assignment.Target == use)
            .Select(use => use.Field).Distinct<IFieldSymbol>(SymbolEqualityComparer.Default).ToList();
        var isCache = property.SetMethod is null && assigned.Count == 1
            && usesOfThis.Count > fields.Count(use => SymbolEqualityComparer.Default.Equals(use.Field, assigned[0]));
        var isFilled = assigned.Count == 1 && (assigned[0].Type.IsReferenceType || SymbolRules.NameOf(assigned[0].Type) == "System.Nullable");
        return new([.. fields.Select(use => use.Field.OriginalDefinition)], isCache ? assigned[0].OriginalDefinition : null)
        {
            Filled = isFilled ? assigned[0] : null,
        };
    }

    /// <summary>Returns whether the setter of a property assigns its value to a field unchanged.</summary>
    public static bool TakesArgument(IPropertySymbol property, IFieldSymbol field, Compilation compilation, CancellationToken ct) =>
        OperationsOf(property.SetMethod, compilation, ct).OfType<ISimpleAssignmentOperation>().Any(assignment =>
            SourceOf(assignment.Value) is IParameterSymbol && SourceOf(assignment.Target)?.Name == field.Name);

    /// <summary>Returns the field or captured parameter that a getter returns, either directly or as a read-only view, or null.</summary>
    public static ISymbol? ReturnedBy(IPropertySymbol property, Compilation compilation, CancellationToken ct)
    {
        var returns = OperationsOf(property.GetMethod, compilation, ct).OfType<IReturnOperation>().ToList();
        return returns.Count == 1 ? SourceOf(returns[0].ReturnedValue) : null;
    }

    static ISymbol? SourceOf(IOperation? value) => value switch
    {
        IFieldReferenceOperation { Instance: IInstanceReferenceOperation } reference => reference.Field,
        IParameterReferenceOperation reference => reference.Parameter,
        IConversionOperation { Conversion.IsReference: true } conversion => SourceOf(conversion.Operand),
        IInvocationOperation { TargetMethod.Name: "AsReadOnly" } view => SourceOf(view.Instance ?? view.Arguments.FirstOrDefault()?.Value),
        _ => null,
    };

    static IEnumerable<IOperation> OperationsOf(IMethodSymbol? accessor, Compilation compilation, CancellationToken ct)
    {
        var syntax = accessor?.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax(ct);
        return syntax is ArrowExpressionClauseSyntax or AccessorDeclarationSyntax && compilation.ContainsSyntaxTree(syntax.SyntaxTree)
            ? compilation.GetSemanticModel(syntax.SyntaxTree).GetOperation(syntax, ct).Descendants()
            : [];
    }
}
