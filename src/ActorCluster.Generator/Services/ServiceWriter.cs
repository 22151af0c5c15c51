namespace ActorCluster.Generator.Services;

/// <summary>
/// Generates the C# code for a service: <c>CartMethods</c> (the method descriptors), <c>CartReference</c> and <c>caller.Cart("alice")</c> (for
/// callers), and <c>CartBase&lt;TState&gt;</c> (the base class to implement).
/// </summary>
sealed class ServiceWriter
{
    const string Runtime = "global::ActorCluster.";
    const string Token = "global::System.Threading.CancellationToken";
    const string Task = "global::System.Threading.Tasks.Task";

    readonly Service _service;
    readonly string _access;
    readonly CodeWriter _code;

    ServiceWriter(Service service) =>
        (_service, _access, _code) = (service, service.IsPublic ? "public" : "internal", new CodeWriter($"service {service.FullName}"));

    public static string Write(Service service) => new ServiceWriter(service).Write();

    string Write()
    {
        if (_service.Namespace.Length > 0) _code.Open($"namespace {_service.Namespace}");
        if (!_service.IsReferenced)
        {
            WriteMethods();
            WriteReference();
        }

        if (_service.IsHosted) WriteBase();
        if (_service.Namespace.Length > 0) _code.Close();
        return _code.ToString();
    }

    void WriteMethods()
    {
        _code.Line($"/// <summary>Describes the methods of <c>{_service.FullName}</c> for callers and hosts.</summary>");
        _code.Open($"{_access} static class {_service.Name}Methods");
        foreach (var method in _service.Methods)
        {
            _code.Line($"public static readonly {Runtime}GrainMethod<{method.Message}, {method.Reply}> {method.Name} = new(");
            _code.Line(
                $"    \"{method.WireName}\", {Runtime}GrainFormat.Protobuf<{method.Message}>(), {Runtime}GrainFormat.Protobuf<{method.Reply}>(), "
                    + $"{(method.IsReadOnly ? "true" : "false")});");
        }

        _code.Close().Line();
    }

    void WriteReference()
    {
        var name = _service.Name + "Reference";
        _code.Summary(_service.Comment, $"A reference to one grain of <c>{_service.FullName}</c>, which calls it on whichever node hosts it.");
        _code.ObsoleteIf(_service.IsDeprecated);
        _code.Open($"{_access} sealed class {name}({Runtime}IGrainCaller caller, string identity, string kind = \"{_service.Kind}\")");
        _code.Line("/// <summary>Gets the grain's identity.</summary>").Line("public string Identity => identity;").Line();
        foreach (var method in _service.Methods)
        {
            var (message, given) = method.TakesNothing ? ("", $"new {ServiceMethod.Empty}()") : ($"{method.Message} message, ", "message");
            _code.Summary(method.Comment, $"Calls <c>{method.WireName}</c>. The call takes effect only once, even if it is retried.");
            _code.ObsoleteIf(method.IsDeprecated);
            // The check for unstable arguments reads this, also in other projects.
            if (method.IsReadOnly) _code.Line($"[{Runtime}ReadOnly]");
            _code.Line($"public {TaskOf(method)} {method.Name}Async({message}{Token} ct = default) =>");
            _code.Line($"    caller.CallAsync({_service.Name}Methods.{method.Name}, kind, identity, {given}, ct);").Line();
        }

        _code.Close().Line();
        _code.Line($"/// <summary>Creates references to grains of <c>{_service.FullName}</c>.</summary>");
        _code.Open($"{_access} static class {_service.Name}Grains");
        _code.Summary(
            _service.Comment,
            $"Returns a reference to the grain of <c>{_service.FullName}</c> with the given identity. The first call activates the grain.");
        _code.ObsoleteIf(_service.IsDeprecated);
        _code.Line(
            $"public static {name} {_service.Name}(this {Runtime}IGrainCaller caller, string identity, "
                + $"string kind = \"{_service.Kind}\") => new(caller, identity, kind);");
        _code.Close().Line();
    }

    void WriteBase()
    {
        var self = _service.Name + "Base<TState>";
        _code.Summary(_service.Comment, $"The base class of grains that implement <c>{_service.FullName}</c>.");
        _code.Line(
            "/// <remarks>Override either the synchronous or the asynchronous form of each method. "
                + "Mark a method that never changes the state with <c>[ReadOnly]</c>.</remarks>");
        _code.Line("/// <typeparam name=\"TState\">The type of the state, which is a protobuf message.</typeparam>");
        _code.Line($"[{Runtime}Grain(\"{_service.Kind}\")]");
        _code.Open(
            $"{_access} abstract class {self} : {Runtime}Grains.ReplicatedGrain<TState> where TState : class, "
                + $"global::Google.Protobuf.IMessage<TState>, new()");
        foreach (var method in _service.Methods)
        {
            var message = method.TakesNothing ? "" : $"{method.Message} message";
            var andToken = method.TakesNothing ? $"{Token} ct" : $"{message}, {Token} ct";
            var reply = method.ReturnsNothing ? "void" : method.Reply;
            _code.Summary(method.Comment, $"Handles <c>{method.WireName}</c> synchronously.");
            _code.Line($"protected virtual {reply} {method.Name}({message}) => throw new global::System.NotSupportedException();").Line();
            _code.Summary(
                method.Comment,
                $"Handles <c>{method.WireName}</c> asynchronously. <paramref name=\"ct\"/> is canceled at the caller's deadline.");
            _code.Line($"protected virtual {TaskOf(method)} {method.Name}Async({andToken}) => throw new global::System.NotSupportedException();")
                .Line();
        }

        _code.Line("/// <summary>Registers the grain's methods. The runtime calls this method.</summary>");
        _code.Line("[global::System.ComponentModel.EditorBrowsable(global::System.ComponentModel.EditorBrowsableState.Never)]");
        _code.Open($"protected override void AddMethods({Runtime}Grains.GrainMethods methods)");
        _code.Line("base.AddMethods(methods);");
        foreach (var method in _service.Methods)
        {
            var (message, first) = method.TakesNothing ? ("", "") : ("message", "message, ");
            var (run, wait) = ($"grain.{method.Name}({message})", $"grain.{method.Name}Async({first}ct)");
            _code.Line("methods.Add(");
            _code.Line($"    {_service.Name}Methods.{method.Name}, \"{method.Name}\",");
            _code.Line(
                $"    static ({self} grain, {method.Message} message) => "
                    + $"{(method.ReturnsNothing ? $"{{ {run}; return new {method.Reply}(); }}" : run)},");
            _code.Line(
                $"    static {(method.ReturnsNothing ? "async " : "")}({self} grain, {method.Message} message, "
                    + $"{Token} ct) => {(method.ReturnsNothing ? $"{{ await {wait}; return new {method.Reply}(); }}" : wait)});");
        }

        _code.Close().Close().Line();
    }

    static string TaskOf(ServiceMethod method) => method.ReturnsNothing ? Task : $"{Task}<{method.Reply}>";
}
