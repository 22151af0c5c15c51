using ActorCluster.Generator.Interfaces;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Observers;

/// <summary>Generates the class that implements an observer interface for grains, and that calls the observer in its own process.</summary>
static class ObserverWriter
{
    const string Runtime = "global::ActorCluster.";
    const string Empty = "global::Google.Protobuf.WellKnownTypes.Empty";

    static readonly SymbolDisplayFormat Plain = SymbolDisplayFormat.FullyQualifiedFormat;
    static readonly SymbolDisplayFormat Full = Plain.AddMiscellaneousOptions(SymbolDisplayMiscellaneousOptions.IncludeNullableReferenceTypeModifier);

    /// <summary>Returns a name that is unique within the assembly.</summary>
    public static string ClassOf(INamedTypeSymbol type) =>
        type.GetDocumentationCommentId()!.Substring(2).Replace("_", "__").Replace('.', '_').Replace('`', '_') + "_Reference";

    public static string Write(INamedTypeSymbol type, IReadOnlyList<IMethodSymbol> methods)
    {
        var (name, contract) = (ClassOf(type), type.ToDisplayString(Full));
        var (unbound, parameters, declared) = type.Arity == 0
            ? ("", "", type)
            : ($"<{new string(',', type.Arity - 1)}>", $"<{List(type.TypeParameters.Select(p => p.Name))}>", type.ConstructUnboundGenericType());
        var constrained = type.ToDisplayString(Full.AddGenericsOptions(SymbolDisplayGenericsOptions.IncludeTypeConstraints));

        var code = new CodeWriter($"interface {type.ToDisplayString()}");
        var restrictions = Restrictions.Of(type, methods);
        restrictions.WriteSuppressions(code);
        var declaredArgument = restrictions.IncludesContract ? "" : $"{TypeOf(declared)}, ";
        code.Line($"[assembly: {Runtime}ObserverInterface({declaredArgument}typeof({name}{unbound}))]");
        code.ObsoleteIf(restrictions.HasErrors);
        code.Open($"file sealed class {name}{parameters} : {Runtime}ObserverReference, {constrained}");
        for (var i = 0; i < methods.Count; i++)
            WriteMethod(code, contract, methods[i], WireNames.Among(methods[i], methods, isGrain: false), i);
        code.Line($"protected override {Runtime}ObserverMethod[] GetMethods() => "
            + $"new {Runtime}ObserverMethod[] {{ {List(methods.Select((_, i) => $"Method{i}"))} }};");
        return code.Close().ToString();
    }

    static void WriteMethod(CodeWriter code, string contract, IMethodSymbol method, string wireName, int index)
    {
        var sent = method.Parameters.Where(p => !InterfaceReader.IsToken(p.Type)).ToList();
        var message = sent.Count switch { 0 => Empty, 1 => sent[0].Type.ToDisplayString(Full), _ => $"Arguments{index}" };
        if (sent.Count > 1)
            code.Line($"internal sealed record {message}({List(sent.Select(p => $"{p.Type.ToDisplayString(Full)} @{WireNames.Of(p)}"))});");

        var declaring = method.ContainingType.ToDisplayString(Full);
        var received = method.Parameters.Select(p => !sent.Contains(p) ? "ct" : sent.Count == 1 ? "message" : $"message.@{WireNames.Of(p)}");
        var call = $"(({declaring})target).@{method.Name}({List(received)})";
        var (invoke, result) = method.ReturnType.Name switch
        {
            "Task" => ($"new global::System.Threading.Tasks.ValueTask({call})", "return global::System.Threading.Tasks.Task.CompletedTask;"),
            "ValueTask" => (call, "return default;"),
            _ => ($"{{ {call}; return default; }}", "return;"),
        };
        code.Line($"static readonly {Runtime}ObserverMethod<{message}> Method{index} = new(");
        code.Line($"    typeof({contract}),");
        code.Line($"    {TypeOf(method.ContainingType)}.GetMethod(\"{method.Name}\", "
            + $"new global::System.Type[] {{ {List(method.Parameters.Select(p => TypeOf(p.Type)))} }})!,");
        code.Line($"    \"{wireName}\",");
        code.Line($"    static (target, message, ct) => {invoke});").Line();

        var given = List(sent.Select(p => $"p{p.Ordinal}"));
        code.Open($"{method.ReturnType.ToDisplayString(Full)} {declaring}.@{method.Name}"
            + $"({List(method.Parameters.Select(p => $"{p.Type.ToDisplayString(Full)} p{p.Ordinal}"))})");
        code.Line($"Method{index}.Notify(this, {(sent.Count == 1 ? given : $"new {message}({given})")});").Line(result).Close().Line();
    }

    static string TypeOf(ITypeSymbol type) => $"typeof({type.ToDisplayString(Plain)})";

    static string List(IEnumerable<string> items) => string.Join(", ", items);
}
