using ActorCluster.Generator.Arguments;
using ActorCluster.Generator.Interfaces;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorCluster.Generator.Contracts;

/// <summary>Finds the types of the events that a project publishes to topics or reads from them.</summary>
sealed class TopicEvents(Compilation compilation, TypeCatalog types, CancellationToken ct)
{
    static readonly string[] Publishers = ["Publish", "PublishAsync"];
    static readonly string[] Readers = ["OnEvent", "OnEvents", "ReadTopicAsync", "TryRead"];

    public List<Entry> Read(Entry recorded)
    {
        var used = compilation.SyntaxTrees.SelectMany(UsedIn).OfType<INamedTypeSymbol>().Where(IsApplicationType)
            .SelectMany(type => types.SubtypesOf(type).Prepend(type))
            .Where(type => !type.IsAbstract && type.TypeArguments.All(argument => argument is not ITypeParameterSymbol))
            .ToList();

        // A topic retains its events, so a recorded type stays in the contract when the last call that names it is edited away.
        var unused = recorded.All("event").Where(old => !used.Exists(type => IsRecordedAs(type, old))).SelectMany(TypesOf);
        return [.. used.Concat(unused).GroupBy(TypeCatalog.FullName, (_, same) => Describe(same.First()))];
    }

    Entry Describe(INamedTypeSymbol type) =>
        new Entry("event", NamesOf(type).First(), types.Describe(type, JsonStyle.Of(type)), type).With("alias", NamesOf(type).Skip(1));

    /// <summary>Returns the type of a recorded event or, if it has moved, the types that have its name.</summary>
    List<INamedTypeSymbol> TypesOf(Entry old)
    {
        var named = compilation.SourceModule.ReferencedAssemblySymbols.Prepend(compilation.Assembly)
            .Where(assembly => SymbolEqualityComparer.Default.Equals(assembly, compilation.Assembly) || MayDeclare(assembly, old))
            .SelectMany(assembly => TypeCatalog.TypesIn(assembly.GlobalNamespace))
            .Where(type => NamesOf(type).Contains(old.Name) && IsApplicationType(type))
            .ToList();
        return named.Find(type => IsRecordedAs(type, old)) is { } same ? [same] : named.FindAll(IsOwn);

        bool IsOwn(INamedTypeSymbol type) => SymbolEqualityComparer.Default.Equals(type.ContainingAssembly, compilation.Assembly);
    }

    IEnumerable<ITypeSymbol?> UsedIn(SyntaxTree tree)
    {
        var model = compilation.GetSemanticModel(tree);
        return tree.GetRoot(ct).DescendantNodes().SelectMany(node => node switch
        {
            InvocationExpressionSyntax call => UsedIn(call, model),
            BaseObjectCreationExpressionSyntax creation when IsKeyedEvent(creation, model) => TypesOf(creation.ArgumentList!, model),
            _ => [],
        });
    }

    IEnumerable<ITypeSymbol?> UsedIn(InvocationExpressionSyntax call, SemanticModel model)
    {
        var name = GrainUsage.NameOf(call);
        if (!Publishers.Contains(name) && !Readers.Contains(name)) return [];

        // A generator does not see generated code, so a call that contains any may have only candidates.
        var bound = model.GetSymbolInfo(call, ct);
        if ((bound.Symbol ?? bound.CandidateSymbols.FirstOrDefault()) is not IMethodSymbol method || !ArgumentRules.IsOfRuntime(method)) return [];
        return Readers.Contains(name) ? method.TypeArguments : TypesOf(call.ArgumentList, model);
    }

    bool IsKeyedEvent(BaseObjectCreationExpressionSyntax creation, SemanticModel model)
    {
        if (creation.ArgumentList?.Arguments.Count != 2) return false;
        if (creation is ObjectCreationExpressionSyntax named && named.Type.GetLastToken().ValueText != "KeyedEvent") return false;
        return SymbolRules.NameOf(model.GetTypeInfo(creation, ct).Type) == "ActorCluster.KeyedEvent";
    }

    /// <summary>Only the event can be of an application's type, because the other arguments are a topic, a key and a token.</summary>
    IEnumerable<ITypeSymbol?> TypesOf(ArgumentListSyntax list, SemanticModel model) =>
        list.Arguments.Select(argument => model.GetTypeInfo(argument.Expression, ct).Type);

    static bool MayDeclare(IAssemblySymbol assembly, Entry old) => old.Value.Split('.', '~').Any(assembly.TypeNames.Contains);

    static bool IsRecordedAs(INamedTypeSymbol type, Entry old) => old.Value.Split('~')[0] == TypeCatalog.FullName(type);

    public static bool IsApplicationType(INamedTypeSymbol type) => type.TypeKind != TypeKind.Error && !type.IsAnonymousType
        && !SymbolRules.IsFramework(type) && !ArgumentRules.IsOfRuntime(type) && !SymbolRules.IsEnumerable(type)
        && !SymbolRules.IsAssignableTo(type, "Google.Protobuf.IMessage");

    static IEnumerable<string> NamesOf(INamedTypeSymbol type)
    {
        var arguments = type.TypeArguments.Select(argument => argument is INamedTypeSymbol named ? NamesOf(named).First() : argument.Name);
        var suffix = type.Arity == 0 ? "" : $"<{string.Join(",", arguments)}>";
        return WireNames.Values(type, "WireAlias").Prepend(WireNames.Of(type)).Select(name => Entry.WithoutNamespace(name) + suffix);
    }
}
