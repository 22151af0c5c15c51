using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Grains.BuiltIn;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains;

/// <summary>
/// The registry of a node's replicated grain kinds. A call to a kind or a method that only some nodes have goes to one of those nodes.
/// <code>var kinds = new GrainKinds().Add&lt;CartGrain&gt;("cart");</code>
/// </summary>
public sealed class GrainKinds
{
    /// <summary>The identity of the only grain of a singleton kind (see <see cref="GrainKindOptions.IsSingleton"/>).</summary>
    public const string SingletonIdentity = "singleton";

    readonly Dictionary<string, KindDescriptor> _kinds = new(StringComparer.Ordinal);
    readonly SortedSet<string> _names = new(StringComparer.Ordinal);
    readonly HashSet<FileDescriptor> _files = [];

    readonly List<IIncomingGrainFilter> _incoming = [];
    readonly ConcurrentDictionary<string, IIncomingGrainFilter[]> _filters = new(StringComparer.Ordinal);
    readonly List<IOutgoingGrainFilter> _outgoing = [];
    readonly Dictionary<string, string> _notHosted = new(StringComparer.Ordinal);
    TypeRegistry? _types;
    InterfaceKinds? _interfaces;

    /// <summary>
    /// Registers the built-in kinds, <c>counter</c>, <c>signalr</c>, <c>topic</c>, <c>topic-shard</c> and <c>topic-catalog</c>. An application's
    /// kind of the same name replaces them.
    /// </summary>
    public GrainKinds()
    {
        Add<CounterGrain>(CounterGrain.KindName).Add<TopicGrain>(TopicGrain.KindName).Add<HubLogGrain>(HubLogGrain.KindName);
        Add<TopicShardGrain>(TopicShards.Kind).Add<TopicCatalogGrain>(TopicShards.CatalogKind);
        foreach (var kind in _names) _kinds[kind] = _kinds[kind] with { IsBuiltIn = true };
    }

    /// <summary>Gets the names of all registered kinds, in sorted order.</summary>
    public IReadOnlyCollection<string> Names => _names;

    /// <summary>Gets the protobuf files of all messages and states, for the remote's serializer.</summary>
    public IReadOnlyCollection<FileDescriptor> Files => _files;

    /// <summary>Registers a kind whose grain class has a parameterless constructor.</summary>
    public GrainKinds Add<TGrain>(string kind) where TGrain : ReplicatedGrain, new() => Add(kind, () => new TGrain());

    /// <summary>Registers a kind with a factory for its grains.</summary>
    /// <param name="kind">The name of the kind. It must never change, because stored state is keyed by it.</param>
    /// <param name="make">
    /// Creates a grain. It is called for every activation, and once during registration to discover the messages that the grain handles.
    /// </param>
    /// <exception cref="ArgumentException">The name is malformed, reserved or already registered.</exception>
    public GrainKinds Add(string kind, Func<ReplicatedGrain> make) => AddInspecting(kind, make, make);

    /// <summary>Registers a kind with its own options.</summary>
    /// <exception cref="ArgumentException">The name or an option is invalid.</exception>
    public GrainKinds Add<TGrain>(string kind, GrainKindOptions options) where TGrain : ReplicatedGrain, new() =>
        Add<TGrain>(kind).Configure(kind, options);

    /// <inheritdoc cref="Add{TGrain}(string, GrainKindOptions)"/>
    public GrainKinds Add(string kind, Func<ReplicatedGrain> make, GrainKindOptions options) => Add(kind, make).Configure(kind, options);

    /// <summary>Sets the options of a registered kind.</summary>
    /// <exception cref="ArgumentException">The kind is not registered, or an option is invalid.</exception>
    public GrainKinds Configure(string kind, GrainKindOptions options)
    {
        if (!Contains(kind)) throw new ArgumentException($"kind '{kind}' is not registered", nameof(kind));
        _kinds[kind] = Configured(kind, _kinds[kind], options);
        return this;
    }

    static KindDescriptor Configured(string kind, KindDescriptor descriptor, GrainKindOptions options)
    {
        var configured = descriptor with { Options = descriptor.DeclaredOptions?.Complete(options) ?? options };
        return configured.Check() is { } wrong ? throw new ArgumentException($"kind '{kind}': {wrong}", nameof(options)) : configured;
    }

    /// <summary>Adds a filter that intercepts the turns of grains on this node. It runs inside the filters that were added earlier.</summary>
    public GrainKinds AddFilter(IIncomingGrainFilter filter)
    {
        _incoming.Add(filter);
        return this;
    }

    /// <summary>
    /// Adds a filter that intercepts the grain calls that this node and its handlers make. It runs inside the filters that were added earlier.
    /// </summary>
    public GrainKinds AddFilter(IOutgoingGrainFilter filter)
    {
        _outgoing.Add(filter);
        return this;
    }

    /// <param name="kind">The name of the kind.</param>
    /// <param name="make">Creates a grain.</param>
    /// <param name="first">Provides the instance that is inspected for its handlers.</param>
    internal GrainKinds AddInspecting(string kind, Func<ReplicatedGrain> make, Func<ReplicatedGrain> first)
    {
        if (GrainAddress.CheckKind(kind) is { } error) throw new ArgumentException(error, nameof(kind));
        if (WhyTaken(kind) is { } taken) throw new ArgumentException(taken, nameof(kind));
        var grain = first();
        _ = grain.Methods; // Throws if the class lacks required methods.
        _ = Turns.KindIndexes.Of(grain.GetType(), kind, stateVersion: 0); // Throws if an index is invalid.
        _files.UnionWith(grain.Files);
        var descriptor = new KindDescriptor(make, grain) { Options = OptionsOf(kind) };
        _kinds[kind] = descriptor.DeclaredOptions is null ? descriptor : Configured(kind, descriptor, descriptor.Options);
        _names.Add(kind);
        _interfaces = null;
        return this;
    }

    /// <summary>Returns whether a kind is registered, either by the application or as a built-in kind.</summary>
    public bool Contains(string kind) => _kinds.ContainsKey(kind);

    /// <summary>Returns why an application cannot register a kind, or null if it can.</summary>
    internal string? WhyTaken(string kind) =>
        WellKnownNames.Reserved.Contains(kind) ? $"kind '{kind}' is reserved; choose another name with [Grain(\"name\")] on the interface"
        : ClassOf(kind) is { } other ? $"kind '{kind}' is already registered for {other}; give one of the classes another kind with [Grain(\"name\")]"
            + (other.IsGenericType ? ", or, if their type arguments have the same name, rename one of those with [WireName]" : "")
        : null;

    /// <summary>Returns the class that the application registered for a kind, or null if the kind is unknown or built in.</summary>
    internal System.Type? ClassOf(string kind) => IsBuiltIn(kind) ? null : Find(kind)?.Class;

    /// <summary>Returns whether a kind has one activation for each identity, which keeps its data in fields.</summary>
    internal bool IsInMemory(string kind) => Find(kind) is { Form: GrainForm.InMemory };

    internal bool IsBuiltIn(string kind) => Find(kind)?.IsBuiltIn == true;

    internal KindDescriptor? Find(string kind) => _kinds.GetValueOrDefault(kind);

    /// <summary>The classes that the application registered.</summary>
    internal IEnumerable<System.Type> Classes => _kinds.Keys.Select(ClassOf).OfType<System.Type>();

    /// <summary>Removes a built-in kind, so that a plain virtual actor can have its name.</summary>
    internal void RemoveBuiltIn(string kind)
    {
        if (!IsBuiltIn(kind)) return;
        _kinds.Remove(kind);
        _names.Remove(kind);
    }

    /// <summary>Records that a kind was chosen from the several interfaces of its class, and not named by the application.</summary>
    internal void MarkInferred(string kind)
    {
        if (Find(kind) is { } known) _kinds[kind] = known with { IsInferred = true };
    }

    /// <summary>Records why a class that was meant to serve a kind is not hosted. Calls to that kind fail with this reason.</summary>
    internal void MarkNotHosted(string kind, string reason) => _notHosted.TryAdd(kind, reason);

    InterfaceKinds Interfaces => _interfaces ??= new InterfaceKinds(
        [.. _kinds.Where(kind => !kind.Value.IsBuiltIn).Select(kind => KeyValuePair.Create(kind.Key, kind.Value.Class))]);

    /// <summary>
    /// Returns the kind whose grain handles a call. It differs from the requested kind when the caller uses another interface of the same class.
    /// Only the methods of that interface are redirected, so a token that is limited to the interface's kind gains no other method.
    /// </summary>
    internal string HostedKind(string kind, GrainCall? call) =>
        call is { Tick: null } && Interfaces.AliasOf(kind) is { } alias
        && (call.IsCancellation() || alias.Covers(FindMethod(alias.Kind, call.MessageType)?.Shape))
            ? alias.Kind
            : kind;

    /// <summary>Returns the kind of the class that serves the kind of one of its other interfaces, or null.</summary>
    internal string? AliasOf(string kind) => Interfaces.AliasOf(kind)?.Kind;

    /// <summary>Does what <see cref="HostedKind"/> does, for a method that is named as in the HTTP API.</summary>
    internal (string Kind, string Method) HostedMethod(string kind, string method)
    {
        if (Interfaces.AliasOf(kind) is not { } alias) return (kind, method);
        var found = MethodsOf(alias.Kind)
            .Where(m => alias.Covers(m.Shape))
            .Where(m => m.Key == method || m.QualifiedName == method || m.Name.Equals(method, StringComparison.OrdinalIgnoreCase))
            .MinBy(m => m.Name != method);
        return found is null ? (kind, method) : (alias.Kind, found.Key);
    }

    /// <summary>Returns the likely reason why a kind is unknown on this node, and how to fix that.</summary>
    internal string WhyUnknown(string kind) =>
        _notHosted.GetValueOrDefault(kind) ?? Interfaces.Explain(kind)
        ?? "Register the grain class with AddGrain<T>(), or with AddGrains(assembly) if it is in another assembly."
        + " If a package provides the kind, use that package's Add method instead."
        + (kind.Contains('-') ? " A generic class needs one AddGrain call for each type argument, such as AddGrain<CacheGrain<Order>>()." : "");

    /// <summary>
    /// Returns another kind under which the class of an inferred kind has stored state for an identity, or null. The inferred kind changes when
    /// interfaces are added or reordered, and activating the grain then would give the identity a second state.
    /// </summary>
    internal string? FormerKind(GrainStatePart grains, string kind, string identity) =>
        FormerKindsOf(kind).FirstOrDefault(other => grains.Find(other, identity).Version > 0);

    /// <summary>Returns the kinds that <see cref="FormerKind"/> checks.</summary>
    internal IEnumerable<string> FormerKindsOf(string kind) =>
        Find(kind)?.IsInferred == true ? GrainKindName.KindsOf(_kinds[kind].Class).Where(other => !Contains(other)) : [];

    /// <summary>Returns the kinds of the other interfaces that a kind's class serves.</summary>
    internal IEnumerable<string> OtherKindsOf(string kind) =>
        GrainKindName.AllInterfacesOf(_kinds[kind].Class).Select(contract => contract.Kind).Where(other => AliasOf(other) == kind).Distinct();

    /// <summary>Returns the kinds whose calls of a method <see cref="HostedKind"/> redirects to a kind.</summary>
    internal IEnumerable<string> OtherKindsOf(string kind, MethodShape method) => OtherKindsOf(kind)
        .Where(other => Interfaces.AliasOf(other) is { } alias
            && PrototypeOf(kind).Methods.BasesOf(method).Select(inherited => inherited.Shape).Prepend(method).Any(alias.Covers));

    /// <summary>Returns the handler of an interface method or a service method of a registered kind, or null.</summary>
    internal GrainHandler? FindMethod(string kind, string key) => PrototypeOf(kind).Methods.Find(key);

    /// <summary>Returns why a grain must not be activated from its stored state, or null.</summary>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="stored">The state that is stored under the kind.</param>
    /// <param name="formerKind">The result of <see cref="FormerKind"/>.</param>
    internal Failure? CheckStored(string kind, string identity, StoredGrain stored, string? formerKind)
    {
        var reason = formerKind is not null
            ? $"{ClassOf(kind)} has state for this identity under kind '{formerKind}'. Add [Grain(\"{formerKind}\")] to the class to keep that state"
            : ClassOf(kind) is { } own && stored.StateVersion == OptionsOf(kind).StateVersion && BuiltInState.IsForeign(kind, stored.State, own)
            ? $"its state was written by the built-in kind '{kind}', which {own} replaces. Give the class another kind with [Grain(\"name\")], "
                + "or convert the state with GrainKindOptions.Migrate"
            : null;
        return reason is null ? null : Failures.NotExecuted(ErrorCode.ActivationFailed, $"{kind}/{identity} could not be activated: {reason}");
    }

    /// <summary>The filters for the calls that this node makes.</summary>
    internal IReadOnlyList<IOutgoingGrainFilter> OutgoingFilters => _outgoing;

    /// <summary>Returns the filters for the turns of a kind.</summary>
    internal IIncomingGrainFilter[] FiltersOf(string kind) =>
        _incoming.Count == 0 ? [] : _filters.GetOrAdd(kind, static (kind, all) => [.. all.Where(filter => filter.Covers(kind))], _incoming);

    /// <summary>The singleton kinds.</summary>
    internal IEnumerable<string> SingletonKinds => _names.Where(kind => OptionsOf(kind).IsSingleton);

    /// <summary>Whether any kind has stateless workers.</summary>
    internal bool HasWorkers => _kinds.Values.Any(kind => kind.Form == GrainForm.Worker);

    internal GrainKindOptions OptionsOf(string kind) => Find(kind)?.Options ?? PlainKinds.GetValueOrDefault(kind) ?? GrainKindOptions.Default;

    /// <summary>Gets the options of the kinds of plain virtual actors that have their own idle time.</summary>
    internal Dictionary<string, GrainKindOptions> PlainKinds { get; } = new(StringComparer.Ordinal);

    /// <summary>Sets the idle time of a kind of plain virtual actors, which may be infinite.</summary>
    internal void SetPlainIdle(string kind, TimeSpan idle) =>
        PlainKinds[kind] = new GrainKindOptions { Idle = idle == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : idle };

    /// <summary>Returns whether a kind's grains want to be notified of undeliverable messages.</summary>
    internal bool HandlesUndelivered(string kind) => Find(kind)?.Prototype.Find(Undelivered.Descriptor.FullName) is not null;

    /// <summary>All protobuf message types that this node knows.</summary>
    internal TypeRegistry Types => _types ??= TypeRegistry.FromFiles(_files.Append(EmptyReflection.Descriptor));

    /// <summary>Parses a serialized reply. Returns null if this node does not know its type.</summary>
    internal IMessage? ReadMessage(string type, ByteString bytes) => Types.Find(type)?.Parser.ParseFrom(bytes);

    /// <summary>Returns the instance that describes a registered kind. It is never activated.</summary>
    internal ReplicatedGrain PrototypeOf(string kind) => _kinds[kind].Prototype;

    /// <summary>Returns the callable methods of a kind, or an empty list if the kind is not registered.</summary>
    internal IReadOnlyList<NamedMethod> MethodsOf(string kind) => Find(kind)?.Methods ?? [];

    /// <summary>Returns the conversion between a kind's stored states and JSON, or null if the kind is not registered.</summary>
    internal StateCodec? StateCodecOf(string kind) => Contains(kind) ? new StateCodec(PrototypeOf(kind), OptionsOf(kind), Types) : null;

    /// <summary>Formats a committed state as human-readable JSON.</summary>
    internal string Show(string kind, StoredGrain stored)
    {
        try
        {
            var state = OptionsOf(kind).Read(stored, PrototypeOf(kind)).State;
            // A class's state is already JSON.
            return PrototypeOf(kind).Model.Show(state) is IMessage message ? ProtobufJson.ToText(message)
                : state.IsEmpty ? "{}" : state.ToStringUtf8();
        }
        catch (InvalidDataException)
        {
            return $"\"{Convert.ToHexStringLower(stored.State.Span)}\""; // This node does not know the state's format.
        }
    }

    /// <summary>Creates a grain of a registered kind, without activating it.</summary>
    internal ReplicatedGrain Make(string kind)
    {
        var grain = _kinds[kind].Create();
        grain.Options = OptionsOf(kind);
        return grain;
    }
}
