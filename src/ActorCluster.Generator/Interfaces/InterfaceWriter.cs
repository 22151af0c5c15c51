using static ActorCluster.Generator.Interfaces.GeneratedNames;

namespace ActorCluster.Generator.Interfaces;

/// <summary>
/// Generates <c>CartReference</c>, which implements the interface for callers and registers its methods with hosts, and the extension method
/// <c>caller.Cart("alice")</c>.
/// </summary>
static class InterfaceWriter
{
    const string Runtime = "global::ActorCluster.";
    const string Empty = "global::Google.Protobuf.WellKnownTypes.Empty";

    public static string Write(GrainInterface contract)
    {
        var (access, reference) = (contract.IsPublic ? "public" : "internal", contract.ReferenceClass);
        var (arguments, unbound) = (contract.TypeArguments, contract.IsGeneric ? $"<{new string(',', contract.TypeParameters.Count - 1)}>" : "");
        var kind = contract.IsGeneric ? "string? kind = null" : $"string kind = \"{contract.Kind}\"";
        var code = new CodeWriter($"interface {contract.FullName}");
        var restrictions = contract.Restrictions;
        restrictions.WriteSuppressions(code);
        var declared = restrictions.IncludesContract ? "" : $"typeof(global::{contract.FullName}{unbound}), ";
        code.Line(
            $"[assembly: {Runtime}GrainInterface({declared}"
                + $"typeof(global::{(contract.Namespace.Length == 0 ? "" : contract.Namespace + ".")}{reference}{unbound}), \"{contract.Kind}\")]");
        if (contract.Namespace.Length > 0) code.Open($"namespace {contract.Namespace}");
        code.Line("/// <summary>A reference to one grain, which calls it on whichever node hosts it.</summary>");
        code.ObsoleteIf(restrictions.HasErrors);
        code.Open($"{access} sealed class {reference}{arguments} : {Runtime}GrainReferenceBase, {contract.Type}, "
            + $"{Runtime}IGrainReference<{contract.Type}>{contract.Constraints}");
        if (contract.IsGeneric) code.Line($"static readonly string _defaultKind = \"{contract.Kind}\" + {Suffix(contract)};").Line();
        code.Line($"public {reference}({Runtime}IGrainCaller caller, string identity, {kind}) "
            + $": base(caller, identity, kind{(contract.IsGeneric ? " ?? _defaultKind" : "")}) {{ }}").Line();
        foreach (var method in contract.Methods) WriteMethod(code, contract, method);
        code.Open($"static void {Runtime}IGrainReference<{contract.Type}>.AddMethods({Runtime}IGrainMethods<{contract.Type}> methods)");
        foreach (var method in contract.Methods)
            code.Line($"methods.{(method.IsStream ? "AddStream" : "Add")}({Field(method)}, \"{method.LookupName}\", {Handler(method)});");
        code.Close().Close().Line();

        var cref = contract.Type.Replace('<', '{').Replace('>', '}');
        code.Line($"/// <summary>Creates references to grains that implement <see cref=\"{cref}\"/>.</summary>");
        code.Open($"{access} static class {contract.ExtensionClass}");
        code.Line("/// <summary>Returns a reference to the grain with the given identity. The first call activates the grain.</summary>");
        code.ObsoleteIf(restrictions.IncludesContract);
        code.Line(
            $"public static {contract.Type} {Escaped(contract.Name)}{arguments}(this {Runtime}IGrainCaller caller, string identity, "
                + $"{kind}){contract.Constraints} => caller is {Runtime}IMockableGrainCaller");
        // A test sets up GetGrain without a kind, so it gets null for the default one.
        var mockedKind = contract.IsGeneric ? "kind" : $"kind == \"{contract.Kind}\" ? null : kind";
        code.Line($"    ? {Runtime}GrainReferences.GetGrain<{contract.Type}>(caller, identity, {mockedKind})");
        code.Line($"    : new {reference}{arguments}(caller, identity, kind);");
        code.Close();
        if (contract.Namespace.Length > 0) code.Close();
        return code.ToString();
    }

    static void WriteMethod(CodeWriter code, GrainInterface contract, InterfaceMethod method)
    {
        var (message, reply) = (MessageOf(method), method.Reply.Length == 0 ? Empty : method.Reply);
        if (method.Parameters.Count > 1)
            code.Line($"internal sealed record {message}({string.Join(", ", method.Parameters.Select(p => $"{p.Type} {p.WireName}"))});").Line();
        code.Line($"static readonly {Runtime}{(method.IsStream ? "GrainStreamMethod" : "GrainMethod")}<{message}, {reply}> {Field(method)} = new(");
        code.Line($"    \"/{contract.WireName}{(contract.IsGeneric ? $"\" + {Suffix(contract)} + \"" : "")}/{method.WireName}\",");
        code.Line($"    {Runtime}GrainArguments.Format<{message}>(typeof({contract.Type}), \"{method.LookupName}\"),");
        code.Line($"    {Format(contract, reply)}, {(method.IsReadOnly ? "true" : "false")}){(method.IsOneWay ? " { IsOneWay = true }" : "")};")
            .Line();

        var parameters = method.Parameters.Select(p => p.Declaration);
        if (method.Token.Length > 0)
            parameters = parameters.Append(
                $"global::System.Threading.CancellationToken {method.Token}{(method.TokenIsOptional ? " = default" : "")}");
        var given = method.Parameters.Count switch
        {
            0 => $"new {Empty}()",
            1 => method.Parameters[0].Name,
            _ => $"new {message}({string.Join(", ", method.Parameters.Select(p => p.Name))})",
        };
        var start = method.IsStream ? $"{Field(method)}.Read(this._caller" : $"this._caller.CallAsync({Field(method)}";
        var call = $"{start}, this._kind, this._identity, {given}{(method.Token.Length > 0 ? ", " + method.Token : "")})";
        var body = method.IsValueTask ? $"new({call})" : call;
        code.Line("/// <inheritdoc/>");
        if (method.IsOverload) code.Line($"[{Runtime}WireName(\"{method.WireName}\")]");
        code.Line($"public {method.Returns} {Escaped(method.Name)}({string.Join(", ", parameters)}) => {body};").Line();
    }

    /// <summary>Returns a method's message type. Multiple parameters are sent as one message, keyed by name.</summary>
    static string MessageOf(InterfaceMethod method) => method.Parameters.Count switch
    {
        0 => Empty,
        1 => method.Parameters[0].Type,
        _ => method.Prefix + "_Message",
    };

    /// <summary>Returns the name of a method's descriptor field, which is unlikely to collide with a method name.</summary>
    static string Field(InterfaceMethod method) => method.Prefix + "_Method";

    static string Format(GrainInterface contract, string type) => type == Empty
        ? $"{Runtime}GrainFormat.Protobuf<{Empty}>()"
        : $"{Runtime}GrainFormat.Json<{type}>({(contract.NamesJson ? $"typeof({contract.Type})" : "")})";

    static string Suffix(GrainInterface contract) => $"{Runtime}GenericGrains.SuffixOf(typeof({contract.Type}))";

    /// <summary>Returns the lambda with which a host calls a method.</summary>
    static string Handler(InterfaceMethod method)
    {
        var arguments = method.Parameters.Count == 1 ? ["message"] : method.Parameters.Select(p => $"message.{p.WireName}");
        if (method.Token.Length > 0) arguments = arguments.Append("ct");
        // Overload resolution prefers the methods of a derived interface, even to an exact match in its base.
        var grain = method.IsOverload ? $"(({method.DeclaredBy})grain)" : "grain";
        var call = $"{grain}.{Escaped(method.Name)}({string.Join(", ", arguments)})";
        return method switch
        {
            { IsStream: true } => $"static (grain, message, ct) => {call}",
            { Returns: "void" } =>
                $"static (grain, message, ct) => {{ {call}; return global::System.Threading.Tasks.Task.FromResult(new {Empty}()); }}",
            { Reply: "" } => $"static async (grain, message, ct) => {{ await {call}; return new {Empty}(); }}",
            { IsValueTask: true } => $"static async (grain, message, ct) => await {call}",
            _ => $"static (grain, message, ct) => {call}",
        };
    }
}
