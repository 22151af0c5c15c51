using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using static ActorCluster.Generator.Interfaces.GeneratedNames;

namespace ActorCluster.Generator.Interfaces;

/// <summary>Reads interfaces that derive from <c>ActorCluster.IGrain</c>.</summary>
static class InterfaceReader
{
    static readonly SymbolDisplayFormat Full = SymbolDisplayFormat.FullyQualifiedFormat
        .AddMiscellaneousOptions(SymbolDisplayMiscellaneousOptions.IncludeNullableReferenceTypeModifier);

    public static bool IsCandidate(SyntaxNode node) => node is InterfaceDeclarationSyntax { BaseList: not null };

    /// <summary>Selects the one declaration of a partial interface for which code is generated.</summary>
    public static bool IsFirstCandidate(INamedTypeSymbol type, SyntaxNode node, CancellationToken ct) =>
        type.DeclaringSyntaxReferences.Select(part => part.GetSyntax(ct)).First(IsCandidate) == node;

    /// <returns>The description, or null if the interface is not a grain interface.</returns>
    public static GrainInterface? Read(GeneratorSyntaxContext found, CancellationToken ct)
    {
        if (found.SemanticModel.GetDeclaredSymbol(found.Node, ct) is not INamedTypeSymbol type) return null;
        if (!IsGrainInterface(type) || !IsFirstCandidate(type, found.Node, ct)) return null;

        var problems = new List<Problem>();
        var methods = new List<IMethodSymbol>();
        var fullName = type.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat
            .WithGlobalNamespaceStyle(SymbolDisplayGlobalNamespaceStyle.Omitted).WithGenericsOptions(SymbolDisplayGenericsOptions.None));
        if (type.ContainingType is not null) problems.Add(ProblemAt(type, "a grain interface cannot be nested; move it to a namespace"));
        if (type.IsFileLocal) problems.Add(ProblemAt(type, "a grain interface must be public or internal"));
        foreach (var member in VisibleMembersOf(type))
        {
            // This is an accessor. Its property or event is reported separately.
            if (member is IMethodSymbol { AssociatedSymbol: not null }) continue;
            if (member is not IMethodSymbol method)
                problems.Add(ProblemAt(member, "a grain interface can declare only methods; use one that returns a task"));
            else if (ValidateMethod(method) is { } wrong) problems.Add(ProblemAt(method, wrong));
            else if (methods.Exists(m => Overloads.HaveSameSignature(m, method)))
                problems.Add(ProblemAt(method, "another method has the same name and parameters; redeclare it with new, or declare it only once"));
            else methods.Add(method);
        }

        problems.AddRange(WireNames.Check(type, methods));
        var scope = type.ContainingNamespace.IsGlobalNamespace ? "" : type.ContainingNamespace.ToDisplayString();
        return new(
            scope, WireNames.WithoutPrefix(type.Name), fullName, WireNames.QualifiedOf(type), WireNames.KindOf(type),
            type.DeclaredAccessibility == Accessibility.Public, Has(type, "ActorCluster.GrainJsonAttribute"),
            methods.Select(m => Read(m, methods)).ToItems(), problems.ToItems())
        {
            ReferenceClass = ReferenceClass(type, found),
            ExtensionClass = ExtensionClass(type),
            TypeParameters = type.TypeParameters.Select(parameter => Escaped(parameter.Name)).ToItems(),
            Constraints = Generics.ConstraintsOf(type, Full),
            Restrictions = Restrictions.Of(type, [.. methods, .. methods.SelectMany(Redeclarations.HiddenBy)]),
        };
    }

    /// <summary>Reports <c>[OneWay]</c> on the method of a class, where callers cannot see it.</summary>
    public static Problem? CheckOneWay(GeneratorAttributeSyntaxContext found, CancellationToken _) =>
        found.TargetSymbol is IMethodSymbol { ContainingType: { TypeKind: not TypeKind.Interface } type } method
        && !type.AllInterfaces.SelectMany(i => i.GetMembers()).OfType<IMethodSymbol>()
            .Any(m => m.Name == method.Name.Split('.').Last() && IsOneWay(m))
            ? Problem.At(method, Rules.OneWayOnClass, WireNames.Display(method))
            : null;

    public static bool IsGrainInterface(ITypeSymbol type) => type.TypeKind == TypeKind.Interface
        && type.ContainingAssembly.Name != "ActorCluster.Abstractions" && type.AllInterfaces.Any(i => Is(i, "ActorCluster.IGrain"));

    /// <summary>Returns the instance members that an interface inherits or declares.</summary>
    public static IEnumerable<ISymbol> MembersOf(INamedTypeSymbol type) =>
        type.AllInterfaces.Add(type).SelectMany(i => i.GetMembers()).Where(member => !member.IsStatic);

    /// <summary>Returns the members of an interface without the methods that another of them redeclares.</summary>
    public static IEnumerable<ISymbol> VisibleMembersOf(INamedTypeSymbol type)
    {
        // The default implementation of a base's method, as in Task IBase.Pay() => ..., declares no method of its own.
        var members = MembersOf(type).Where(member => member is not IMethodSymbol { MethodKind: MethodKind.ExplicitInterfaceImplementation })
            .ToList();
        return members.Except<ISymbol>(members.OfType<IMethodSymbol>().SelectMany(Redeclarations.HiddenBy), SymbolEqualityComparer.Default);
    }

    public static bool IsToken(ITypeSymbol type) => Is(type, "System.Threading.CancellationToken");

    public static bool IsStream(ITypeSymbol type) => Is(type.OriginalDefinition, "System.Collections.Generic.IAsyncEnumerable<T>");

    static bool IsOneWay(IMethodSymbol method) => Redeclarations.HasAttribute(method, "OneWay");

    static string? ValidateMethod(IMethodSymbol method)
    {
        if (method.IsGenericMethod) return "generic methods are not supported; make the interface generic, or declare an overload for each type";
        if (method.Parameters.Any(p => p.RefKind != RefKind.None)) return "ref, in and out parameters are not supported; return a record or a tuple";
        if (method.Parameters.Any(p => IsStream(p.Type))) return "a stream cannot be an argument; pass its items in batches, with one call for each";
        if (ValidateResult(method) is { } wrong) return wrong;
        if (Redeclarations.HiddenBy(method).Any(hidden => !SymbolEqualityComparer.Default.Equals(hidden.ReturnType, method.ReturnType)))
            return "it redeclares a method with another return type; keep the return type, or rename the method";
        return method.Parameters.Take(method.Parameters.Length - 1).Any(p => IsToken(p.Type))
            ? "the cancellation token must be the last parameter"
            : null;
    }

    static string? ValidateResult(IMethodSymbol method) => method.ReturnType switch
    {
        _ when method.ReturnsVoid => IsOneWay(method) ? null : "it returns void; return Task, or add [OneWay] if callers need not wait for it",
        var type when method.RefKind != RefKind.None || !(IsTask(type) || IsStream(type)) =>
            "it must return Task, Task<T>, ValueTask, ValueTask<T> or IAsyncEnumerable<T>",
        INamedTypeSymbol { Arity: 1 } when IsOneWay(method) => "a one-way method has no result; return Task, or remove [OneWay]",
        INamedTypeSymbol { Arity: 1 } outer when IsStream(outer.TypeArguments[0]) => "a stream cannot be nested; return IAsyncEnumerable<T> directly",
        var type when IsStream(type) && Redeclarations.HasAttribute(method, "Transaction") =>
            "a stream cannot be part of a transaction; return a list, or remove [Transaction]",
        _ => null,
    };

    static InterfaceMethod Read(IMethodSymbol method, List<IMethodSymbol> all) => Read(method, WireNames.Among(method, all, isGrain: true)) with
    {
        IsOverload = all.Count(other => other.Name == method.Name) > 1,
        Hidden = Redeclarations.HiddenBy(method)
            .Where(hidden => hidden is { DeclaredAccessibility: Accessibility.Public } and ({ IsAbstract: true } or { IsVirtual: true }))
            .Select(hidden => Read(hidden, WireNames.Of(hidden))).ToItems(),
    };

    static InterfaceMethod Read(IMethodSymbol method, string wireName)
    {
        var returns = (INamedTypeSymbol)method.ReturnType;
        var token = method.Parameters.LastOrDefault() is { } last && IsToken(last.Type) ? last : null;
        return new(
            method.Name,
            wireName,
            returns.ToDisplayString(Full),
            returns.IsGenericType ? returns.TypeArguments[0].ToDisplayString(Full) : "",
            returns.Name == "ValueTask",
            Redeclarations.HasAttribute(method, "ReadOnly"),
            method.Parameters.Where(p => !SymbolEqualityComparer.Default.Equals(p, token)).Select(p => Read(method, p)).ToItems(),
            token is null ? "" : Escaped(token.Name),
            token is { IsOptional: true },
            method.ContainingType.ToDisplayString(Full))
        {
            IsStream = IsStream(returns),
            IsOneWay = IsOneWay(method),
        };
    }

    static InterfaceParameter Read(IMethodSymbol method, IParameterSymbol parameter)
    {
        var (type, name) = (parameter.Type.ToDisplayString(Full), Escaped(parameter.Name));
        // [Optional] can precede a required parameter, but a default value in C# syntax cannot.
        var hasDefault = parameter.HasExplicitDefaultValue
            && method.Parameters.Skip(parameter.Ordinal).All(p => p.HasExplicitDefaultValue || p.IsParams);
        var declaration = $"{(parameter.IsParams ? "params " : "")}{type} {name}{(hasDefault ? " = " + DefaultOf(parameter) : "")}";
        return new(type, name, Escaped(WireNames.Of(parameter)), declaration);
    }

    static string DefaultOf(IParameterSymbol parameter) => parameter.ExplicitDefaultValue switch
    {
        null => "default!",
        string or char or bool => SymbolDisplay.FormatPrimitive(parameter.ExplicitDefaultValue, quoteStrings: true, useHexadecimalNumbers: false)!,
        var number => $"({ValueTypeOf(parameter.Type).ToDisplayString(Full)})({Literal(number)})",
    };

    static ITypeSymbol ValueTypeOf(ITypeSymbol type) =>
        type is INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T } nullable ? nullable.TypeArguments[0] : type;

    static string Literal(object number) => number switch
    {
        double.NaN or float.NaN => "double.NaN",
        double.PositiveInfinity or float.PositiveInfinity => "double.PositiveInfinity",
        double.NegativeInfinity or float.NegativeInfinity => "double.NegativeInfinity",
        _ => SymbolDisplay.FormatPrimitive(number, quoteStrings: false, useHexadecimalNumbers: false)
            + number switch { double => "D", float => "F", decimal => "M", _ => "" },
    };

    static Problem ProblemAt(ISymbol symbol, string why) => Problem.At(symbol, Rules.NotCallable, WireNames.Display(symbol), why);

    static bool IsTask(ITypeSymbol type) =>
        type is INamedTypeSymbol { Name: "Task" or "ValueTask" } && SymbolNames.NamespaceOf(type) == "System.Threading.Tasks";

    static bool Has(ISymbol symbol, string attribute) => symbol.GetAttributes().Any(a => Is(a.AttributeClass, attribute));

    static bool Is(ITypeSymbol? type, string name) => SymbolNames.IsDisplayedAs(type, name);
}
