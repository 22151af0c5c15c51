using ActorCluster.Generator.Interfaces;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace ActorCluster.Generator.Contracts;

/// <summary>Reads the contract of a project from its source code.</summary>
sealed class ContractReader(Compilation compilation, CancellationToken ct)
{
    static readonly string[] KeyMarkers = ["IGrainWithGuidKey", "IGrainWithIntegerKey", "IGrainWithGuidCompoundKey", "IGrainWithIntegerCompoundKey"];

    readonly TypeCatalog _types = new(compilation, ct);
    readonly GrainUsage _usage = new(compilation, ct);

    public Entry Read(Entry recorded)
    {
        var declared = TypeCatalog.TypesIn(compilation.Assembly.GlobalNamespace).OrderBy(TypeCatalog.FullName, StringComparer.Ordinal).ToList();
        var registrations = _usage.Registrations().ToList();
        var classes = declared.Where(type => !type.IsAbstract && !type.IsGenericType)
            .Union<ISymbol?>(registrations.Select(registration => registration.Class), SymbolEqualityComparer.Default).OfType<INamedTypeSymbol>()
            .Where(type => SymbolRules.IsAssignableTo(type, "ActorCluster.Grains.ReplicatedGrain")).ToList();
        var constructed = classes.SelectMany(GenericInterfacesOf).GroupBy(NameOf, (_, same) => same.First());
        return Entry.Root()
            .With(declared.Where(InterfaceReader.IsGrainInterface).Concat(constructed).Select(ReadInterface))
            .With(classes.SelectMany(type => ReadGrain(type, registrations)))
            .With(new TopicEvents(compilation, _types, ct).Read(recorded))
            .With(new TableItems(compilation, _types, ct).Read())
            .With(_types.Entries);
    }

    Entry ReadInterface(INamedTypeSymbol type)
    {
        var style = JsonStyle.Of(type);
        var methods = InterfaceReader.VisibleMembersOf(type).OfType<IMethodSymbol>().ToList();
        return new Entry("interface", NameOf(type), symbol: type)
            .With("kind", WireNames.KindOf(type)).With("naming", style.Naming)
            .With("alias", WireNames.Values(type, "WireAlias").Select(alias => alias + Generics.SuffixOf(type)))
            .With("key", type.AllInterfaces.Select(marker => marker.Name).Intersect(KeyMarkers))
            .With(methods.Select(method => ReadMethod(method, WireNames.Among(method, methods, isGrain: true), style)));
    }

    Entry ReadMethod(IMethodSymbol method, string name, JsonStyle style)
    {
        var result = method.ReturnType is INamedTypeSymbol { Arity: 1 } task ? _types.Describe(task.TypeArguments[0], style) : "";
        if (InterfaceReader.IsStream(method.ReturnType)) result = $"stream<{result}>";
        return new Entry("method", name, result, method)
            .With("alias", WireNames.Values(method, "WireAlias")).With("removed", WireNames.Values(method, "WireRemoved"))
            .With(method.Parameters.Where(p => !InterfaceReader.IsToken(p.Type)).Select(p => ReadParameter(p, style)));
    }

    Entry ReadParameter(IParameterSymbol parameter, JsonStyle style)
    {
        var value = (parameter.HasExplicitDefaultValue ? parameter.ExplicitDefaultValue : null) ?? "default";
        return new Entry("parameter", WireNames.Of(parameter), _types.Describe(parameter.Type, style), parameter)
            .With("alias", WireNames.Values(parameter, "WireAlias")).With("optional", parameter.IsOptional || WireNames.IsNullable(parameter))
            .With("added", WireNames.Attributes(parameter, "WireAdded").Select(_ => FormattableString.Invariant($"{value}")));
    }

    IEnumerable<Entry> ReadGrain(INamedTypeSymbol type, List<Registration> registrations)
    {
        var style = JsonStyle.Of(type);
        var json = SymbolRules.Hierarchy(type).FirstOrDefault(level => SymbolRules.NameOf(level) == "ActorCluster.Grains.Grain" && level.Arity == 1);
        var own = registrations.FindAll(registration => SymbolEqualityComparer.Default.Equals(registration.Class, type));
        foreach (var kind in own.Select(registration => registration.Kind ?? KindOf(type)).DefaultIfEmpty(KindOf(type)).Distinct())
        {
            var version = registrations.Where(r => (r.Kind ?? (own.Contains(r) ? KindOf(type) : null)) == kind).Max(r => r.StateVersion);
            yield return new Entry("grain", kind, json is null ? "protobuf" : _types.Describe(json.TypeArguments[0], style), type)
                .With("version", version > 0 ? FormattableString.Invariant($"{version}") : null)
                .With(ReadHistory(type, style))
                .With(SymbolRules.Hierarchy(type).SelectMany(_usage.CollectionsOf)
                    .GroupBy(use => use.Name, (name, uses) => ReadCollection(name, uses.First().Call, style)));
        }
    }

    IEnumerable<Entry> ReadHistory(INamedTypeSymbol type, JsonStyle style) =>
        from level in SymbolRules.Hierarchy(type)
        where SymbolRules.NameOf(level) == "ActorCluster.Grains.EventSourcedGrain" && level.Arity == 2
        select new Entry("history", "events", _types.Describe(level.TypeArguments[1], style), type);

    Entry ReadCollection(string name, IInvocationOperation call, JsonStyle style)
    {
        var arguments = string.Join(",", call.TargetMethod.TypeArguments.Select(type => _types.Describe(type, style)));
        return new Entry("collection", name, $"{call.TargetMethod.ReturnType.Name}<{arguments}>") { Location = call.Syntax.GetLocation() };
    }

    static string NameOf(INamedTypeSymbol contract) => WireNames.QualifiedOf(contract) + Generics.SuffixOf(contract);

    static IEnumerable<INamedTypeSymbol> GenericInterfacesOf(INamedTypeSymbol type) =>
        type.AllInterfaces.Where(contract => contract.IsGenericType && InterfaceReader.IsGrainInterface(contract));

    /// <summary>Returns the kind that a host chooses for a class, or the name of the class if only its registration can give it a kind.</summary>
    static string KindOf(INamedTypeSymbol type) => SymbolRules.Hierarchy(type).SelectMany(level => WireNames.Values(level, "Grain"))
        .Select(kind => GenericInterfacesOf(type).Any() ? kind + Generics.SuffixOf(type) : kind)
        .Concat(
            from contract in type.AllInterfaces.Where(InterfaceReader.IsGrainInterface)
            where !type.AllInterfaces.Any(other => other.AllInterfaces.Contains(contract, SymbolEqualityComparer.Default))
            orderby $"I{type.Name}" == contract.Name || $"I{type.Name}" == $"{contract.Name}Grain" descending
            select WireNames.KindOf(contract) + Generics.SuffixOf(contract))
        .FirstOrDefault() ?? type.Name;
}
