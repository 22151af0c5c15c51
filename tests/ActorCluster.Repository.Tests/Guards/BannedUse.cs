using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorCluster.Repository.Tests.Guards;

/// <summary>A use of .NET that has caused a bug more than once.</summary>
/// <param name="Remedy">What to use instead.</param>
/// <param name="Matches">Returns whether a node is such a use. It checks the syntax first, because binding is slow.</param>
/// <param name="Exempt">The files or folders that may have it, each with the reason.</param>
sealed record BannedUse(string Remedy, Func<SyntaxNode, SemanticModel, bool> Matches, Dictionary<string, string> Exempt)
{
    public static readonly Dictionary<string, BannedUse> All = new(StringComparer.Ordinal)
    {
        ["sync"] = new(".NET hides the errors of this sync. Use FileSync.", IsSync, new()
        {
            ["src/ActorCluster.Protocol/Files/FileSync.cs"] = "It is the shared implementation.",
        }),
        ["histogram"] = new("The default buckets are for milliseconds. Pass advice, which is DurationBuckets.Advice for seconds.", LacksBuckets, []),
        ["date"] = new("This parser guesses. Use TimeLiterals, PointInTime, KvCommands.Time or ParseExact.", GuessesTime, new()
        {
            ["src/ActorCluster.Abstractions/Indexes/TimeLiterals.cs"] = "It is the shared implementation.",
        }),
        ["clock"] = new("The container's TimeProvider may be frozen. Use HostClock.", ResolvesClock, new()
        {
            ["src/ActorCluster.Client/Hosting/HostClock.cs"] = "It is the shared implementation.",
            ["src/ActorCluster.Links/ClusterPort.cs"] = "Its private container holds the node's clock.",
            ["examples/"] = "An application's own services use its own clock.",
        }),
        ["logger"] = new("A logger from before the first host discards everything. Keep it in an instance.", KeepsLogger, []),
        ["type name"] = new("A simple name does not identify a type. Use the Type, its full name or Namesakes.", UsesSimpleName, new()
        {
            ["src/ActorCluster.Calls/Namesakes.cs"] = "It is the shared implementation.",
            ["src/ActorCluster.Abstractions/Exceptions/ApplicationExceptions.cs"] = "It numbers the namesakes among the classes of one exception.",
            ["src/ActorCluster.Abstractions/Grains/GenericGrains.cs"] = "The names are part of stored identities.",
            ["src/ActorCluster.Abstractions/Inspection/"] = "It recognizes types of the compiler and the framework.",
            ["src/ActorCluster.Abstractions/Serialization/Collections/"] = "It recognizes types of the compiler and the framework.",
            ["src/ActorCluster.Abstractions/Serialization/Contracts/"] = "It finds moved types if they are unique.",
            ["src/ActorCluster.Abstractions/Serialization/Objects/ObjectLayout.cs"] = "It recognizes types of the framework.",
            ["src/ActorCluster.Calls/Queries/GrainQueryOfState.cs"] = "It also sends the full name.",
            ["src/ActorCluster.Calls/Topics/EventType.cs"] = "It adds a discriminator to the name.",
            ["src/ActorCluster.Grains/Features/Queries/Core/StateEvaluator.cs"] = "It also checks for namesakes.",
            ["src/ActorCluster.Grains/Features/Transfer/Core/OrleansReferences.cs"] = "Orleans stored these names, and an ambiguous one is rejected.",
            ["src/ActorCluster.Grains/Turns/Methods/Core/GrainKindName.cs"] = "Registration rejects two classes for one kind.",
            ["src/ActorCluster.Grains/Turns/Objects/ReferenceSearch.cs"] = "It recognizes types of the framework.",
            ["src/ActorCluster.Grains/Turns/State/Core/JsonState.cs"] = "The name is only displayed.",
            ["src/ActorCluster.Membership/Service/MembershipMetrics.cs"] = "Membership events are a closed set.",
            ["src/ActorCluster.Server/Admin/AdminReports.cs"] = "Membership events are a closed set.",
            ["src/ActorCluster.Simulation/Grains/GrainTest.cs"] = "Registration rejects two classes for one kind.",
            ["src/ActorCluster.Tables/Typed/ItemMapper.cs"] = "The name is only displayed.",
            ["src/ActorCluster.Workflows/Model/ErrorTypes.cs"] = "It also compares the qualified name.",
            ["src/ActorCluster.Workflows/Model/SignalTypes.cs"] = "It adds a discriminator to the name.",
        }),
        ["inspection"] = new("Stored data depends on the analyses of code. Use a class of Abstractions/Inspection.", InspectsCode, new()
        {
            ["src/ActorCluster.Abstractions/Inspection/"] = "It is the shared implementation.",
            ["src/ActorCluster.Generator/"] = "It runs in the compiler, which cannot load Abstractions.",
            ["src/ActorCluster.Remoting/Messages/MessageJson.cs"] = "It finds a backing field, and its project must not reference Abstractions.",
        }),
    };

    /// <summary>Matches the parts of names that the compiler generates, and the private names of .NET that the runtime uses.</summary>
    static readonly Regex GeneratedName = new(
        @"<>\w|>[a-z]__|^>P$|k__BackingField|CS\$<|<Clone>|DisplayClass|AnonymousType|^m_\w|CompilerServices\.(AsyncHelpers|Continuation)");

    static readonly string[] TimeTypes = ["System.DateTime", "System.DateTimeOffset", "System.DateOnly", "System.TimeOnly", "System.TimeSpan"];

    static bool IsSync(SyntaxNode node, SemanticModel model) => MethodOf(node, model, name => name is "Flush" or "FlushToDisk") is { } method
        && (NameOf(method.ContainingType), method.Parameters.Length) is ("System.IO.FileStream", 1) or ("System.IO.RandomAccess", _);

    static bool LacksBuckets(SyntaxNode node, SemanticModel model)
    {
        if (node is not InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax { Name.Identifier.Text: "CreateHistogram" } } call)
            return false;
        var arguments = call.ArgumentList.Arguments;
        var advice = arguments.FirstOrDefault(argument => argument.NameColon?.Name.Identifier.Text == "advice")?.Expression.ToString();
        var isSeconds = arguments.Any(argument => model.GetConstantValue(argument.Expression).Value is "s");
        return isSeconds ? advice != "DurationBuckets.Advice" : advice is null or "null" or "default";
    }

    static bool GuessesTime(SyntaxNode node, SemanticModel model)
    {
        if (MethodOf(node, model, name => name is "Parse" or "TryParse" or "ToDateTime") is { } parse)
            return parse.Name == "ToDateTime" ? NameOf(parse.ContainingType) == "System.Convert" : IsTime(parse.ContainingType);
        if (MethodOf(node, model, name => name == "GetValue") is { } setting)
            return setting.ContainingType.Name == "ConfigurationBinder" && setting.TypeArguments.Any(IsTime);
        return IsTimeOption(node, model) || BindsTime(node, model);
    }

    static bool IsTimeOption(SyntaxNode node, SemanticModel model) =>
        node is BaseObjectCreationExpressionSyntax creation
        && node.SyntaxTree.GetCompilationUnitRoot().Usings.Any(directive => directive.Name?.ToString() == "System.CommandLine")
        && creation.Initializer?.ToString().Contains("CustomParser", StringComparison.Ordinal) != true
        && model.GetTypeInfo(creation).Type is INamedTypeSymbol { Name: "Option" or "Argument", TypeArguments: [var value] }
        && IsTime(value);

    /// <summary>Returns whether ASP.NET Core parses a time for the handler of a route.</summary>
    static bool BindsTime(SyntaxNode node, SemanticModel model)
    {
        if (node is not InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax access, ArgumentList.Arguments: [_, .., var handler] })
            return false;
        if (!access.Name.Identifier.Text.StartsWith("Map", StringComparison.Ordinal)) return false;
        return SymbolOf(handler.Expression, model) is IMethodSymbol method && method.Parameters.Any(parameter => IsTime(parameter.Type));
    }

    /// <summary>Finds requests for the service, and classes that the container would pass it to.</summary>
    static bool ResolvesClock(SyntaxNode node, SemanticModel model)
    {
        if (node is TypeOfExpressionSyntax { Parent: ArgumentSyntax, Type: IdentifierNameSyntax { Identifier.Text: nameof(TimeProvider) } })
            return true;
        if (node is not GenericNameSyntax { Parent: MemberAccessExpressionSyntax { Parent: InvocationExpressionSyntax call } } generic) return false;
        var name = generic.Identifier.Text;
        var types = generic.TypeArgumentList.Arguments.Select(argument => model.GetTypeInfo(argument).Type).OfType<INamedTypeSymbol>();
        if (name is "GetService" or "GetRequiredService" or "GetServices") return types.Any(IsClock);

        var registers = call.ArgumentList.Arguments.Count == 0 && name.Replace("Try", "", StringComparison.Ordinal)
            is "AddSingleton" or "AddScoped" or "AddTransient" or "AddHostedService" or "Singleton" or "Scoped" or "Transient";
        return (registers || name == "CreateInstance")
            && types.SelectMany(type => type.InstanceConstructors).SelectMany(created => created.Parameters).Any(taken => IsClock(taken.Type));
    }

    static bool KeepsLogger(SyntaxNode node, SemanticModel model) =>
        MethodOf(node, model, name => name is "CreateLogger" or "GetLoggerFactory") is { } method
        && NameOf(method.ContainingType) == "Proto.Log"
        && node.FirstAncestorOrSelf<MemberDeclarationSyntax>() is (FieldDeclarationSyntax or PropertyDeclarationSyntax { Initializer: not null })
            and var member
        && member.Modifiers.Any(SyntaxKind.StaticKeyword);

    static bool UsesSimpleName(SyntaxNode node, SemanticModel model)
    {
        if (node is not IdentifierNameSyntax { Identifier.Text: "Name" } || IsInSentence(node) || IsReported(node)) return false;
        var receiver = node.Parent switch
        {
            MemberAccessExpressionSyntax access when access.Name == node => access.Expression,
            MemberBindingExpressionSyntax binding => binding.FirstAncestorOrSelf<ConditionalAccessExpressionSyntax>()?.Expression,
            _ => null,
        };
        var pattern = node.Parent is NameColonSyntax { Parent.Parent.Parent: RecursivePatternSyntax found } ? found : null;
        return (receiver ?? (SyntaxNode?)pattern) is { } owner && NameOf(model.GetTypeInfo(owner).Type) == "System.Type";
    }

    static bool InspectsCode(SyntaxNode node, SemanticModel model) => node switch
    {
        IdentifierNameSyntax name => ReadsCodeOrStack(name, model),
        InterpolatedStringTextSyntax part => GeneratedName.IsMatch(part.TextToken.ValueText),
        LiteralExpressionSyntax { Token.Value: string or char, Token.ValueText: var text } =>
            GeneratedName.IsMatch(text) || (text is "<" or "<>" && IsComparedWithName(node)),
        _ => false,
    };

    /// <summary>Finds the APIs of .NET, and the decoder, with which an analysis could be written elsewhere.</summary>
    static bool ReadsCodeOrStack(IdentifierNameSyntax name, SemanticModel model) => name.Identifier.Text switch
    {
        "GetMethodBody" or "GetILAsByteArray" or "GetILReader" or "MethodCode" => true,
        "StackTrace" or "StackFrame" => SymbolOf(name, model) is { } symbol
            && NameOf(symbol as ITypeSymbol ?? symbol.ContainingType)
                is "System.Diagnostics.StackTrace" or "System.Diagnostics.StackFrame" or "System.Environment",
        _ => false,
    };

    /// <summary>Parsers have the same literals, but they do not look for them in a name.</summary>
    static bool IsComparedWithName(SyntaxNode literal) =>
        literal.Ancestors().FirstOrDefault(node => node is BinaryExpressionSyntax or InvocationExpressionSyntax or IsPatternExpressionSyntax)
            ?.DescendantTokens().Any(token => token.Text is "Name" or "FullName") == true;

    /// <summary>A name in a message is only displayed.</summary>
    static bool IsInSentence(SyntaxNode node) => node.Ancestors().OfType<InterpolatedStringExpressionSyntax>()
        .SelectMany(text => text.Contents.OfType<InterpolatedStringTextSyntax>())
        .Any(part => part.TextToken.Text.Contains(' ', StringComparison.Ordinal));

    /// <summary>So is a name that is passed to a logging method or to an exception.</summary>
    static bool IsReported(SyntaxNode node) => node.FirstAncestorOrSelf<ArgumentListSyntax>()?.Parent switch
    {
        InvocationExpressionSyntax call => call.Expression.GetLastToken().Text is ['L', 'o', 'g', >= 'A' and <= 'Z', ..],
        ObjectCreationExpressionSyntax creation => creation.Type.ToString().EndsWith("Exception", StringComparison.Ordinal),
        _ => false,
    };

    /// <summary>Returns the method that a node names, also as a method group.</summary>
    static IMethodSymbol? MethodOf(SyntaxNode node, SemanticModel model, Func<string, bool> hasName) =>
        node is SimpleNameSyntax name && hasName(name.Identifier.Text) ? SymbolOf(name, model) as IMethodSymbol : null;

    /// <summary>An argument whose type comes from generated code cannot be bound, which leaves only candidates.</summary>
    static ISymbol? SymbolOf(ExpressionSyntax expression, SemanticModel model)
    {
        var found = model.GetSymbolInfo(expression);
        return found.Symbol ?? found.CandidateSymbols.FirstOrDefault();
    }

    static bool IsClock(ITypeSymbol type) => NameOf(type) == "System.TimeProvider";

    static bool IsTime(ITypeSymbol type) => type switch
    {
        IArrayTypeSymbol array => IsTime(array.ElementType),
        INamedTypeSymbol { Name: "Nullable", TypeArguments: [var value] } => IsTime(value),
        _ => TimeTypes.Contains(NameOf(type)),
    };

    static string NameOf(ITypeSymbol? type) => $"{type?.ContainingNamespace}.{type?.Name}";
}
