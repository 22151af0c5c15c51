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
        // A hidden method can annotate its types differently than the redeclaration whose message it uses.
        if (contract.Methods.Any(method => method.Hidden.Count > 0)) code.Line("#nullable disable warnings");
        foreach (var method in contract.Methods) WriteHiddenMethods(code, method);
        code.Open($"static void {Runtime}IGrainReference<{contract.Type}>.AddMethods({Runtime}IGrainMethods<{contract.Type}> methods)");
        foreach (var method in contract.Methods) WriteRegistrations(code, method);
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
        var (message, reply) = (MessageOf(method), ReplyOf(method));
        if (method.Parameters.Count > 1)
            code.Line($"internal sealed record {message}({string.Join(", ", method.Parameters.Select(p => $"{p.Type} {p.WireName}"))});").Line();
        code.Line($"static readonly {DescriptorOf(method)} {Field(method)} = new(");
        code.Line($"    \"/{contract.WireName}{(contract.IsGeneric ? $"\" + {Suffix(contract)} + \"" : "")}/{method.WireName}\",");
        code.Line($"    {Runtime}GrainArguments.Format<{message}>(typeof({contract.Type}), \"{method.LookupName}\"),");
        code.Line($"    {Format(contract, reply)}, {(method.IsReadOnly ? "true" : "false")}){(method.IsOneWay ? " { IsOneWay = true }" : "")};")
            .Line();

        var parameters = method.Parameters.Select(p => p.Declaration);
        if (method.Token.Length > 0)
            parameters = parameters.Append(
                $"global::System.Threading.CancellationToken {method.Token}{(method.TokenIsOptional ? " = default" : "")}");
        code.Line("/// <inheritdoc/>");
        if (method.IsOverload) code.Line($"[{Runtime}WireName(\"{method.WireName}\")]");
        code.Line($"public {method.Returns} {Escaped(method.Name)}({string.Join(", ", parameters)}) => {Call(method, message, Field(method))};")
            .Line();
    }

    /// <summary>Implements the hidden methods explicitly, so that a call through a base interface names that interface.</summary>
    static void WriteHiddenMethods(CodeWriter code, InterfaceMethod method)
    {
        foreach (var (hidden, field) in HiddenOf(method))
        {
            var parameters = hidden.Parameters.Select(p => $"{p.Type} {p.Name}");
            if (hidden.Token.Length > 0) parameters = parameters.Append($"global::System.Threading.CancellationToken {hidden.Token}");
            code.Line($"static readonly {DescriptorOf(method)} {field} = {Field(method)}.Through(typeof({hidden.DeclaredBy}));");
            code.Line($"{hidden.Returns} {hidden.DeclaredBy}.{Escaped(hidden.Name)}({string.Join(", ", parameters)}) => "
                + $"{Call(hidden, MessageOf(method), field)};").Line();
        }
    }

    static void WriteRegistrations(CodeWriter code, InterfaceMethod method)
    {
        // Overload resolution prefers the methods of a derived interface, even to an exact match in its base.
        Write(Field(method), method.IsOverload ? $"(({method.DeclaredBy})grain)" : "grain");
        foreach (var (hidden, field) in HiddenOf(method)) Write(field, $"(({hidden.DeclaredBy})grain)");

        void Write(string field, string grain) =>
            code.Line($"methods.{(method.IsStream ? "AddStream" : "Add")}({field}, \"{method.LookupName}\", {Handler(method, grain)});");
    }

    static IEnumerable<(InterfaceMethod Hidden, string Field)> HiddenOf(InterfaceMethod method) =>
        method.Hidden.Select((hidden, index) => (hidden, $"{Field(method)}_{index}"));

    /// <summary>Returns the expression with which a reference sends the parameters of a method.</summary>
    static string Call(InterfaceMethod method, string message, string field)
    {
        var given = method.Parameters.Count switch
        {
            0 => $"new {Empty}()",
            1 => method.Parameters[0].Name,
            _ => $"new {message}({string.Join(", ", method.Parameters.Select(p => p.Name))})",
        };
        var start = method.IsStream ? $"{field}.Read(this._caller" : $"this._caller.CallAsync({field}";
        var call = $"{start}, this._kind, this._identity, {given}{(method.Token.Length > 0 ? ", " + method.Token : "")})";
        return method.IsValueTask ? $"new({call})" : call;
    }

    static string DescriptorOf(InterfaceMethod method) =>
        $"{Runtime}{(method.IsStream ? "GrainStreamMethod" : "GrainMethod")}<{MessageOf(method)}, {ReplyOf(method)}>";

    static string ReplyOf(InterfaceMethod method) => method.Reply.Length == 0 ? Empty : method.Reply;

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
    static string Handler(InterfaceMethod method, string grain)
    {
        var arguments = method.Parameters.Count == 1 ? ["message"] : method.Parameters.Select(p => $"message.{p.WireName}");
        if (method.Token.Length > 0) arguments = arguments.Append("ct");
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
