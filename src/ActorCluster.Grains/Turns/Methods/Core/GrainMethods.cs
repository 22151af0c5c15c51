using System.Collections.Concurrent;
using System.Reflection;
using ActorCluster.Grains.Turns;

namespace ActorCluster.Grains;

/// <summary>
/// The method dispatch table of a grain class. Generated code fills it once per class. All grains of the class share it, so methods take no memory in
/// an idle grain.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GrainMethods
{
    const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Callers choose the names in <see cref="_resolved"/>, so their number and length are limited.</summary>
    const int MaxResolved = 256, MaxResolvedLength = 512;

    readonly Type _class;
    readonly ConcurrentDictionary<string, GrainHandler> _resolved = new(StringComparer.Ordinal);
    readonly List<(MethodKey Key, GrainHandler Handler)> _keys = [];
    readonly Dictionary<string, GrainHandler> _handlers = new(StringComparer.Ordinal);
    readonly List<string> _missing = [];

    /// <summary>The methods of a protobuf service, by the keys that <see cref="KeyAt"/> gives them.</summary>
    readonly Dictionary<string, string> _byPosition = new(StringComparer.Ordinal);

    internal GrainMethods(Type @class)
    {
        _class = @class;
        Traits = MethodTraits.Read(@class);
        UsesScheduler = UseGrainSchedulerAttribute.AppliesTo(@class);
        Activate = TraitsOfHook("OnActivateAsync");
        Deactivate = TraitsOfHook("OnDeactivateAsync");
    }

    /// <summary>What the class declares for all its handlers.</summary>
    internal MethodTraits Traits { get; }

    /// <summary>Whether the class has its own scheduler, as it does unless <see cref="UseGrainSchedulerAttribute"/> exempts it.</summary>
    internal bool UsesScheduler { get; }

    /// <summary>The attributes of the lifecycle method, or null if the class does not override it.</summary>
    internal MethodTraits? Activate { get; }

    /// <inheritdoc cref="Activate"/>
    internal MethodTraits? Deactivate { get; }

    internal HiddenMethods Hidden { get; } = new();

    /// <summary>The handlers. The first one with a key is that of the visible method.</summary>
    internal IEnumerable<GrainHandler> All => _handlers.Values.Concat(Hidden.All);

    /// <summary>
    /// Finds a method by its key, by an alias, or by the key that it has in another namespace. <see cref="GrainHandler.Key"/> of the result is
    /// always this version's key.
    /// </summary>
    internal GrainHandler? Find(string key) => _handlers.GetValueOrDefault(key) ?? _resolved.GetValueOrDefault(key) ?? Resolve(key);

    /// <summary>Returns the key of a service's method for a caller that knows only its position and its message, as Proto.Cluster's do.</summary>
    internal static string KeyAt(int position, string message) => $"#{position}({message})";

    /// <summary>Returns the keys and shapes that a method has in the base interfaces from which it is inherited.</summary>
    internal IEnumerable<(MethodKey Key, MethodShape Shape)> BasesOf(MethodShape method) =>
        from known in _keys
        where known.Handler.Shape != method && _handlers[known.Handler.Key].Shape == method
        select (known.Key, known.Handler.Shape!);

    /// <summary>Adds a method that a class implements by overriding either its synchronous or its asynchronous form.</summary>
    /// <typeparam name="TGrain">The generated class that declares both forms.</typeparam>
    /// <typeparam name="TMessage">The type of the method's message.</typeparam>
    /// <typeparam name="TReply">The type of the method's reply.</typeparam>
    /// <param name="method">The method descriptor.</param>
    /// <param name="name">The name of the synchronous form. The asynchronous form has the suffix <c>Async</c>.</param>
    /// <param name="run">Calls the synchronous form.</param>
    /// <param name="wait">Calls the asynchronous form.</param>
    public void Add<TGrain, TMessage, TReply>(
        GrainMethod<TMessage, TReply> method,
        string name,
        Func<TGrain, TMessage, TReply> run,
        Func<TGrain, TMessage, CancellationToken, Task<TReply>> wait)
        where TGrain : ReplicatedGrain
        where TMessage : notnull
        where TReply : notnull
    {
        _byPosition[KeyAt(_byPosition.Count, method.Message.Name)] = method.Name;
        var (atOnce, waiting) = (Override(typeof(TGrain), name), Override(typeof(TGrain), name + "Async"));
        if (atOnce is not null && waiting is not null)
            throw new InvalidOperationException($"{_class.Name} overrides both {name} and {name}Async; override only one of them");
        if ((atOnce ?? waiting) is not { } filled)
        {
            _missing.Add($"{name} or {name}Async");
            return;
        }

        Register(new GrainHandler(
            method.Name, bytes => method.Message.Read(bytes), reply => new(method.Reply.Name, method.Reply.Write((TReply)reply)))
        {
            Run = atOnce is null ? null : message => run((TGrain)Turn.Required.Grain, (TMessage)message),
            RunAsync = waiting is null ? null : HandlerDelegates.OfService(wait),
            IsReadOnly = method.IsReadOnly,
            Implementation = filled,
            Traits = MethodTraits.Read(filled),
            Shape = new MethodShape(typeof(TMessage), typeof(TReply)),
        });
    }

    /// <summary>Adds the methods of all grain interfaces that the class implements.</summary>
    internal void AddInterfaces()
    {
        List<(string Visible, GrainHandler Handler)> upcasts = [];
        var derived = GrainKindName.InterfacesOf(_class).ToList();
        foreach (var generated in derived) Add(generated, Register);
        foreach (var generated in GrainKindName.AllInterfacesOf(_class).ExceptBy(derived.Select(i => i.Contract), i => i.Contract))
            Add(generated, RegisterInherited);
        foreach (var (key, hidden) in upcasts)
            if (Find(key) is { } visible) Hidden.AddUpcast(visible, hidden);

        void Add(GrainInterfaceAttribute generated, Action<GrainHandler> register) =>
            typeof(GrainMethods).GetMethod(nameof(AddInterface), BindingFlags.NonPublic | BindingFlags.Instance)!
                .MakeGenericMethod(generated.Contract, generated.Reference)
                .Invoke(this, BindingFlags.DoNotWrapExceptions, null, [DeferringUpcasts(register)], null);

        Action<GrainHandler> DeferringUpcasts(Action<GrainHandler> register) => handler =>
        {
            if (UpcastNames.Split(handler.Key) is var (_, visible)) upcasts.Add((visible, handler));
            else register(handler);
        };
    }

    void AddInterface<TInterface, TReference>(Action<GrainHandler> register)
        where TInterface : class where TReference : IGrainReference<TInterface> =>
        TReference.AddMethods(new InterfaceMethods<TInterface>(_class, register));

    void RegisterInherited(GrainHandler inherited)
    {
        var declared = inherited.Shape!.Arguments!.Method.Method;
        if (_handlers.Values.FirstOrDefault(Serves) is not { } own) return;
        var handler = Hidden.AddInherited(own, inherited);
        foreach (var key in MethodKey.AllOf(inherited.Key, inherited.Shape))
            if (!_keys.Exists(known => known.Key.Matches(key) && known.Handler.Key == own.Key)) _keys.Add((key, handler));

        bool Serves(GrainHandler other) => other.Shape?.Arguments?.Method.Method is { } method
            && method.Name == declared.Name && Redeclarations.WithHidden(method).Contains(declared);
    }

    void Register(GrainHandler handler)
    {
        if (!_handlers.TryAdd(handler.Key, handler))
            throw new InvalidOperationException($"{_class.Name} has two methods with the wire name {handler.Key}. Change one [WireName].");
        _keys.AddRange(MethodKey.AllOf(handler.Key, handler.Shape).Select(key => (key, handler)));
    }

    GrainHandler? Resolve(string name)
    {
        if (_byPosition.TryGetValue(name, out var key)) return _handlers.GetValueOrDefault(key);
        var resolved = UpcastNames.Split(name) is var (declaring, method)
            ? Find(method) is { } visible ? Hidden.Find(visible, declaring) : null
            : Hidden.OfBases.GetValueOrDefault(name) ?? Match(name);
        if (resolved is not null && name.Length <= MaxResolvedLength && _resolved.Count < MaxResolved) _resolved[name] = resolved;
        return resolved;
    }

    GrainHandler? Match(string name)
    {
        // A name that matches two methods is not guessed.
        if (MethodKey.Parse(name) is not { } called || _keys.FindAll(known => known.Key.Matches(called)) is not [var (own, handler)]) return null;
        return handler.Shape?.Arguments is null ? WithReplyInPackage(handler, own.Namespace, called.Namespace) : handler;
    }

    /// <summary>A caller checks the full name of a protobuf reply, so a reply that moved with its service gets the caller's package.</summary>
    static GrainHandler WithReplyInPackage(GrainHandler handler, string own, string callers)
    {
        if (MethodShape.DescriptorOf(handler.Shape!.Reply!) is not { } reply || reply.File.Package != own) return handler;
        var type = $"{callers}.{reply.FullName[own.Length..].TrimStart('.')}".TrimStart('.');
        return handler with { Write = value => handler.Write(value) with { Type = type } };
    }

    /// <exception cref="InvalidOperationException">The class lacks methods. The message names all of them.</exception>
    internal GrainMethods Complete() => _missing.Count == 0
        ? this
        : throw new InvalidOperationException($"{_class.Name} does not override {string.Join(", nor ", _missing)}");

    /// <summary>Returns the class's override of a method that a generated class declares, or null if there is none.</summary>
    MethodInfo? Override(Type declaring, string name) =>
        Array.Find(
            _class.GetMethods(Members),
            m => m.Name == name && m.IsVirtual && m.DeclaringType != declaring && m.GetBaseDefinition().DeclaringType == declaring);

    MethodTraits? TraitsOfHook(string name) => Override(typeof(ReplicatedGrain), name) is { } hook ? MethodTraits.Read(hook) : null;
}
