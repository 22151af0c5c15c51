using System.Reflection;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;

namespace ActorCluster.Grains.Hosting;

/// <summary>Everything that a node knows about one registered kind.</summary>
/// <param name="Create">Creates a grain.</param>
/// <param name="Prototype">The instance that describes the kind. It is never activated.</param>
sealed record KindDescriptor(Func<ReplicatedGrain> Create, ReplicatedGrain Prototype)
{
    public Type Class => Prototype.GetType();

    public GrainKindOptions Options { get; init; } = GrainKindOptions.Default;

    public GrainForm Form => Prototype.FormWith(Options);

    public KindOptionsAttribute? DeclaredOptions => Class.GetCustomAttribute<KindOptionsAttribute>(inherit: true);

    /// <summary>Gets whether an application's kind of the same name replaces it.</summary>
    public bool IsBuiltIn { get; init; }

    /// <summary>Gets whether its name was chosen from the several interfaces of its class, and not by the application.</summary>
    public bool IsInferred { get; init; }

    /// <summary>Gets the methods that can be called from outside.</summary>
    public IReadOnlyList<NamedMethod> Methods { get; } = [.. MethodsOf(Prototype).DistinctBy(method => method.Key)];

    public bool HasTransactions { get; } = Prototype.Handlers.Any(handler => handler.Traits.Transaction is not null);

    /// <summary>Gets whether the kind allows a call to run while an unrelated call of the same grain awaits.</summary>
    public bool HasOverlappingCalls => Form != GrainForm.Worker
        && (!Options.ExclusiveReads
            || Options.Callbacks == CallbackMode.Interleaved
            || Prototype.Handlers.Any(handler => RequestReader.FormOf(Prototype, handler) == MethodForm.Reentrant));

    /// <summary>Returns why the kind cannot have its options, or null.</summary>
    public string? Check()
    {
        if (Form == GrainForm.Worker && Methods.FirstOrDefault(method => method.Shape.IsStream) is { } stream)
            return $"{stream.Name} returns a stream, which stateless workers cannot keep; return pages, or remove Workers";
        var state = Prototype.Model.ValueType;
        if (Options.Migrations is { } last && last.From + 1 == Options.StateVersion && last.Result != state)
            return $"the last migration returns {last.Result.Name}; expected the state's type, {state.Name}";
        return Options.Check();
    }

    /// <summary>Describes the attributes that cannot take effect. They are not errors, because the rest of the class works.</summary>
    public IEnumerable<string> Warnings()
    {
        if (Prototype is not InMemoryGrain && Class.IsDefined(typeof(SkipQuorumCheckAttribute), inherit: true))
            yield return "[SkipQuorumCheck] has no effect, because the class does not derive from InMemoryGrain";
        foreach (var handler in Prototype.Handlers)
        {
            var method = RequestReader.FormOf(Prototype, handler);
            var rule = CallRules.Decide(Form, method, method == MethodForm.TransactionJoin ? CallOrigin.InTransaction : CallOrigin.Call);
            if (rule.Error is { } error) yield return $"{handler.Key} {error}";
            if (method >= MethodForm.Transaction && handler.Traits.IsReentrant)
                yield return $"[Reentrant] has no effect on {handler.Key}, because a transaction holds the grain until it ends";
            if (method == MethodForm.Reentrant && rule.Mode != CallMode.Interleaved)
                yield return $"[Reentrant] has no effect on {handler.Key}, because a worker runs one call at a time; raise Workers instead";
        }
    }

    static IEnumerable<NamedMethod> MethodsOf(ReplicatedGrain grain)
    {
        foreach (var handler in grain.Handlers)
        {
            if (handler.Shape is not { } shape) continue;
            var inherited = grain.Methods.BasesOf(shape).Select(method => method.Key);
            yield return new NamedMethod(handler.Key, shape, handler.IsReadOnly) { Keys = [.. MethodKey.AllOf(handler.Key, shape), .. inherited] };
        }
    }
}
