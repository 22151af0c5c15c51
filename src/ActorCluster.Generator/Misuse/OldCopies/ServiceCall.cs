using ActorCluster.Generator.Misuse.Tracing;
using ActorCluster.Generator.RoundTrip;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.OldCopies;

/// <summary>
/// Traces one call of a service whose code is in another project. Such a service may keep what it gets, and return it wherever that type appears.
/// </summary>
sealed class ServiceCall(TracedMemory memory, IMethodSymbol method, TracedValue service)
{
    /// <summary>Returns the old copies that the result may be, and adds them to the arguments of output parameters.</summary>
    public TracedValue Trace(TracedValue[] arguments)
    {
        if (service.Holder is not { IsField: true } || SymbolRules.IsFramework(method.ContainingType)) return TracedValue.None;
        var parameters = method.Parameters.Take(arguments.Length).ToLookup(parameter => parameter.RefKind == RefKind.Out);

        // A method that takes the type of its result converts or clones its argument.
        if (parameters[false].Any(input => SlotOf(input.Type) == SlotOf(method.ReturnType))) return TracedValue.None;
        foreach (var input in parameters[false]) Keep(input.Type, arguments[input.Ordinal]);
        foreach (var output in parameters[true]) arguments[output.Ordinal] = arguments[output.Ordinal].Or(Find(output.Type));
        return Find(method.ReturnType);
    }

    static string SlotOf(ITypeSymbol type) => ElementOf(type) is { } element ? SlotOf(element) : $"[{SymbolRules.NameOf(type)}]";

    static ITypeSymbol? ElementOf(ITypeSymbol type) =>
        type is INamedTypeSymbol named && !LibraryCall.IsContainer(named) ? null : LibraryCall.ElementTypeOf(type);

    void Keep(ITypeSymbol type, TracedValue value)
    {
        if (ElementOf(type) is { } element) Keep(element, memory.Read(value, TracedMemory.Element));
        else if (type.SpecialType == SpecialType.None && !value.Objects.IsEmpty) memory.Write(service, SlotOf(type), value);
    }

    TracedValue Find(ITypeSymbol type)
    {
        if (ElementOf(type) is { } element) return Find(element) is { Objects.IsEmpty: false } items ? memory.NewCollection(items) : TracedValue.None;

        // A getter of an old copy may return a clone too, but no call has given it an object.
        if (service.Objects.Any(traced => traced.IsOldCopy)) return TracedValue.None;
        var copy = memory.Read(service, SlotOf(type)).Objects.FirstOrDefault(traced => traced.IsOldCopy);
        if (copy is null) return TracedValue.None;
        return TracedValue.Of(new(copy.Turn) { IsOldCopy = true, MayBeClone = true }) with { Holder = service.Holder };
    }
}
