using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorCluster.Generator.RoundTrip;

/// <summary>Finds how the source code of a type uses one of its private fields.</summary>
static class FieldUses
{
    /// <summary>Returns whether a read-only <c>object</c> field is only ever given a new object, as a lock is.</summary>
    public static bool IsLock(IFieldSymbol field)
    {
        if (field is not { IsReadOnly: true, AssociatedSymbol: null, Type.SpecialType: SpecialType.System_Object }) return false;
        var assigned = NamesOf(field).Select(name => name.FirstAncestorOrSelf<AssignmentExpressionSyntax>(one => one.Left.Contains(name))?.Right);
        return InitializersOf(field).Concat(assigned).All(value => value is null or BaseObjectCreationExpressionSyntax or ThisExpressionSyntax);
    }

    /// <summary>Returns whether code other than a property and the constructors uses a field. Assigning null only invalidates a cache.</summary>
    public static bool IsUsedOutside(IFieldSymbol field, IPropertySymbol property) => NamesOf(field).Any(name =>
        name.FirstAncestorOrSelf<MemberDeclarationSyntax>() is { } member and not ConstructorDeclarationSyntax
        && !property.DeclaringSyntaxReferences.Any(reference => reference.GetSyntax() == member)
        && !(name.Parent is AssignmentExpressionSyntax assignment && assignment.Right.IsKind(SyntaxKind.NullLiteralExpression)));

    /// <summary>Returns whether an initializer, or code other than a property, gives a field a value.</summary>
    public static bool IsAssignedOutside(IFieldSymbol field, IPropertySymbol property)
    {
        var assigned =
            from name in NamesOf(field)
            where !property.DeclaringSyntaxReferences.Any(reference => reference.GetSyntax().Contains(name))
            let target = name.Parent is MemberAccessExpressionSyntax { Expression: ThisExpressionSyntax } ? name.Parent : name
            select target.Parent is AssignmentExpressionSyntax assignment && assignment.Left == target ? assignment.Right : null;
        return InitializersOf(field).Concat(assigned).Any(value => value?.GetFirstToken().Text is not (null or "null" or "default"));
    }

    static IEnumerable<ExpressionSyntax?> InitializersOf(IFieldSymbol field) =>
        field.DeclaringSyntaxReferences.Select(reference => (reference.GetSyntax() as VariableDeclaratorSyntax)?.Initializer?.Value);

    static IEnumerable<IdentifierNameSyntax> NamesOf(IFieldSymbol field) => field.ContainingType.DeclaringSyntaxReferences
        .SelectMany(reference => reference.GetSyntax().DescendantNodes())
        .OfType<IdentifierNameSyntax>()
        .Where(name => name.Identifier.ValueText == field.Name);
}
