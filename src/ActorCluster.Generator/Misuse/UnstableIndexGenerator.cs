using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse;

/// <summary>
/// Reports indexed properties that depend on the clock, randomness or mutable static state. Like <see cref="RoundTripGenerator"/>, it generates no
/// code, and also runs in builds that turn analyzers off.
/// </summary>
[Generator(LanguageNames.CSharp)]
public sealed class UnstableIndexGenerator : IIncrementalGenerator
{
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        Register("ActorCluster.IndexedAttribute");
        Register("ActorCluster.GrainIndexAttribute");

        void Register(string attribute) => context.RegisterSourceOutput(
            context.SyntaxProvider.ForAttributeWithMetadataName(attribute, static (_, _) => true, Check),
            static (output, diagnostics) => diagnostics.ForEach(output.ReportDiagnostic));
    }

    static List<Diagnostic> Check(GeneratorAttributeSyntaxContext found, CancellationToken ct) =>
    [
        .. from attribute in found.Attributes
           from property in IndexedBy(attribute, found.TargetSymbol).OfType<IPropertySymbol>()
           let certain = new UnstableInputs(found.SemanticModel.Compilation, includesStatics: false, ct).Find(property)
           let input = certain ?? new UnstableInputs(found.SemanticModel.Compilation, includesStatics: true, ct).Find(property)
           where input is not null
           let rule = certain is null ? MisuseRules.IndexOnStaticMember : MisuseRules.UnstableIndex
           let location = attribute.ApplicationSyntaxReference?.GetSyntax(ct).GetLocation()
           select Diagnostic.Create(rule, location, GrainSymbols.Display(property), input),
    ];

    static IEnumerable<ISymbol> IndexedBy(AttributeData attribute, ISymbol target) => target is INamedTypeSymbol type
        ? PathsOf(attribute).SelectMany(path => MembersAlong(path, StateOf(type)))
        : [target];

    static IEnumerable<string> PathsOf(AttributeData attribute) => attribute.ConstructorArguments
        .Where(argument => argument is { Kind: TypedConstantKind.Array, IsNull: false })
        .SelectMany(argument => argument.Values)
        .Select(path => path.Value)
        .OfType<string>();

    /// <summary>The attribute is on a grain class, or on the state class itself.</summary>
    static ITypeSymbol StateOf(INamedTypeSymbol type) => SymbolRules.Hierarchy(type)
        .FirstOrDefault(level => level.Arity == 1 && SymbolNames.NamespaceOf(level) == "ActorCluster.Grains")
        ?.TypeArguments[0] ?? type;

    static IEnumerable<ISymbol> MembersAlong(string path, ITypeSymbol? type)
    {
        foreach (var name in path.Split('.'))
        {
            if (SymbolRules.Hierarchy(type).SelectMany(level => level.GetMembers(name)).FirstOrDefault() is not { } member) yield break;
            yield return member;
            type = member is IPropertySymbol property ? property.Type : (member as IFieldSymbol)?.Type;
        }
    }
}
