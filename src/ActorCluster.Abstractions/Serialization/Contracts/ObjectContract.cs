using System.Collections;
using System.ComponentModel;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Serialization;

/// <summary>Everything that is known about how one concrete class or struct is stored.</summary>
sealed class ObjectContract
{
    /// <summary>The result of <see cref="IndexOf"/> for a name that the type does not declare.</summary>
    public const int Unknown = -1;

    /// <summary>The result of <see cref="IndexOf"/> for the name of an excluded member.</summary>
    public const int Ignored = -2;

    readonly Dictionary<string, int> _indexes;
    readonly Identity _identity;

    /// <summary>The static instances of a record, such as <c>Money.Zero</c>. They are copied, so that using one twice keeps a state plain.</summary>
    readonly StaticInstance[] _constants = [];

    public ObjectContract(CodecCatalog catalog, Type type, JsonTypeInfo? info)
    {
        var found = new MemberDiscovery(catalog, type, info);
        (Type, Info, Members, ExtensionData, IsOpaque) = (type, info, [.. found.Members], found.ExtensionData, found.IsOpaque);
        RestoredFields = [.. found.RestoredFields];
        Factory = new ObjectFactory(type, found.Members);
        Rebuilt = IsOpaque ? [] : RebuiltFields.Of(type);
        SeededFields = Array.FindAll(RestoredFields, IsSeeded);
        var generated = ConstantCode.GeneratedBy(Factory.Constructor);
        foreach (var member in Members.Where(m => m.IsStored))
        {
            LearnInitial(member);
            member.IsGenerated = generated.Includes(member.Field);
            // Other readers see messages and items, so a mere doubt does not add a property to those.
            member.HasVaryingInitial = catalog.Purpose == Purpose.State ? member.IsGenerated : generated.HasInitializer(member.Field);
        }

        var parameterless = type.GetConstructor([]);
        if (parameterless != Factory.Constructor) generated = ConstantCode.GeneratedBy(parameterless);
        GeneratedInitially = Array.Find(Members, m => m.IsStored && generated.Includes(m.Field)) is { } first ? Describe(first) : null;
        foreach (var (position, index) in Factory.Parameters.Index())
        {
            Members[index].IsIgnoredByJsonSerializer = false;
            // No field of an opaque type is stored, so a property that only its constructor receives is data instead of being computed.
            if (IsOpaque) Members[index].Set ??= static (_, _) => { };
            if (Factory.Prototype is null) (Members[index].Initial, Members[index].HasInitial) = (Factory.NewArguments()[position], true);
        }

        FindViews();
        Edits = new EditedGetters(this, catalog, [.. found.Unwritten]);
        Hash = CachedHash.FilledByConstructor(type, found.Members);
        if (!IsOpaque) AmbiguousFields.Check(type);
        (Caches, Events) = (CachedField.Of(type), Subscriptions.EventsOf(type));
        Subscribed = Array.FindAll(Members, IsSubscribed);
        Aliases = InitialAliases.Find(this);
        _indexes = new(catalog.NameComparer);
        foreach (var (index, member) in Members.Index()) _indexes.TryAdd(member.Name, index);
        foreach (var name in found.IgnoredNames.Concat(Members.Select(m => m.FallbackName).OfType<string>())) _indexes.TryAdd(name, Ignored);
        HasCustomSetters = Array.Exists(Members, m => m.HasCustomSetter && m.Set is not null);
        RejectsUnknown = (info?.UnmappedMemberHandling ?? catalog.Options.UnmappedMemberHandling) == JsonUnmappedMemberHandling.Disallow;

        var fields = MemberDiscovery.DataFields(type);
        var isAssignable = Array.Exists(fields, field => !field.IsInitOnly);
        var comparesByReference = type.GetMethod(nameof(Equals), [typeof(object)])!.DeclaringType == typeof(object);
        StaticInstances = type.IsValueType || isAssignable || !comparesByReference ? [] : StaticInstance.FindAll(type);
        if (type.IsValueType) return;

        // A record compares its collections by reference, so it does not equal its copy.
        var hasCollections = Array.Exists(fields, field => field.FieldType != typeof(string) && field.FieldType.IsAssignableTo(typeof(IEnumerable)));
        var isInterchangeable = !isAssignable && !comparesByReference && !hasCollections;
        IsDeclaredImmutable = isInterchangeable && type.GetCustomAttribute<ImmutableObjectAttribute>(inherit: false)?.Immutable == true;
        // Reflection can change any object, as configuration binding does. That matters in a state, which outlives the code that built it.
        var isCopied = isInterchangeable && (catalog.Purpose != Purpose.State || IsDeclaredImmutable);
        _identity = isAssignable || comparesByReference ? Identity.Required : isCopied ? Identity.None : Identity.Preferred;
        if (isInterchangeable && !isCopied) _constants = StaticInstance.FindAll(type);
    }

    public Type Type { get; }

    public JsonTypeInfo? Info { get; }

    public StoredMember[] Members { get; }

    public StoredMember? ExtensionData { get; }

    public ObjectFactory Factory { get; }

    /// <inheritdoc cref="MemberDiscovery.RestoredFields"/>
    public FieldInfo[] RestoredFields { get; }

    /// <inheritdoc cref="RebuiltFields.Of"/>
    public FieldInfo[] Rebuilt { get; }

    /// <summary>Gets the fields with a <see cref="Random"/> that starts the same sequence in every instance, so that its position is data.</summary>
    public FieldInfo[] SeededFields { get; }

    /// <summary>Gets the name of a stored member to which the parameterless constructor may give another value each time, or null.</summary>
    public string? GeneratedInitially { get; }

    public CachedField[] Caches { get; }

    /// <summary>Gets the fields that hold the handlers of the type's events.</summary>
    public FieldInfo[] Events { get; }

    /// <summary>Gets the members whose initial value has event handlers, which the stored value takes over.</summary>
    public StoredMember[] Subscribed { get; }

    public InitialAliases? Aliases { get; }

    public EditedGetters Edits { get; }

    public CachedHash? Hash { get; }

    /// <summary>Gets whether only the public members are stored, so that instances must be verified as a whole.</summary>
    public bool IsOpaque { get; }

    public bool HasCustomSetters { get; }

    public bool RejectsUnknown { get; }

    /// <summary>Gets whether the application promises that no instance changes, so that copies of a value may share one.</summary>
    public bool IsDeclaredImmutable { get; }

    /// <summary>Gets the immutable instances that the type publishes in static members, as enumeration classes do.</summary>
    public StaticInstance[] StaticInstances { get; }

    /// <summary>Gets the accessors of the stored strings of a class that has a plan.</summary>
    public (Func<object, object?> Get, Action<object, object?> Set)[] StringFields => field ??=
    [
        .. Members.Where(member => member.IsStored && member.Type == typeof(string))
            .Select(member => (Accessors.Getter(member.Field!), Accessors.Setter(member.Field!))),
    ];

    /// <summary>Returns whether an instance that occurs twice in a value stays one object.</summary>
    public Identity IdentityOf(object instance)
    {
        foreach (var (_, constant) in _constants)
            if (constant == instance) return Identity.None;
        return _identity;
    }

    /// <summary>Returns the name of a member for messages.</summary>
    public string Describe(StoredMember member) => $"{TypeNames.Display(Type)}.{member.Name}";

    /// <summary>Returns the index of the member with a JSON name, <see cref="Unknown"/> or <see cref="Ignored"/>.</summary>
    public int IndexOf(string name) => _indexes.GetValueOrDefault(name, Unknown);

    /// <summary>Returns the index of the private field that another version stored under a property's name, or <see cref="Unknown"/>.</summary>
    public int IndexOfExposed(string name, JsonElement json) =>
        Array.FindIndex(Members, member => member.ExposedName == name && !json.TryGetProperty(member.Name, out _));

    /// <summary>Returns the name of the static member that holds an instance, or null.</summary>
    public string? StaticNameOf(object instance)
    {
        foreach (var (name, value) in StaticInstances)
            if (value == instance) return name;
        return null;
    }

    /// <summary>Returns the values of the stored members.</summary>
    public object?[] ValuesOf(object instance) => [.. Members.Where(m => m.IsStored).Select(m => m.Get!(instance))];

    /// <summary>A custom setter subscribes to a new value itself, and so does a callback for a member that System.Text.Json replaces.</summary>
    bool IsSubscribed(StoredMember member) => member is { IsStored: true, HasCustomSetter: false, Initial: { } initial }
        && Factory.Prototype is not null && (member.IsIgnoredByJsonSerializer || Info?.OnDeserialized is null)
        && Subscriptions.HasHandlers(initial) && member.Get!(Factory.Create(Factory.NewArguments())) != initial;

    bool IsSeeded(FieldInfo field) => field.FieldType == typeof(Random) && Factory.Prototype is { } prototype
        && field.GetValue(prototype) is { } first && first != Random.Shared
        && field.GetValue(Factory.Create(Factory.NewArguments())) is var second && first != second
        && FieldComparer.FindDifference(first, second) is null;

    void LearnInitial(StoredMember member)
    {
        if (Factory.Prototype is not { } prototype) return;
        try
        {
            (member.Initial, member.HasInitial) = (member.Get!(prototype), true);
        }
        catch (Exception e) when (e is not (OutOfMemoryException or JsonException))
        {
            member.HasInitial = false; // The getter requires an initialized object.
        }
    }

    /// <summary>
    /// Treats a get-only property as computed if the constructor sets it to a live view of other members, such as <c>_items.AsReadOnly()</c> or
    /// <c>_items.Where(...)</c>. The collections behind it are then filled in place, because replacing them would disconnect the view.
    /// </summary>
    void FindViews()
    {
        var collections = Members.Where(m => m is { Initial: not null, Codec: CollectionCodec, HasCustomSetter: false }).ToList();
        foreach (var view in collections.Where(m => m is { IsIgnoredByJsonSerializer: true, Source: PropertyInfo { CanWrite: false } }))
        {
            var viewed = ReadOnlyViews.Unwrap(view.Initial!) ?? view.Initial!;
            var isQuery = ((CollectionCodec)view.Codec).IsQuery(viewed);
            var owners = collections.FindAll(m => m != view && m.IsStored && (isQuery || m.Initial == viewed) && IsRefillable(m));
            if (owners.Count == 0) continue;
            (view.Set, view.IsView) = (null, true);
            foreach (var owner in owners)
            {
                owner.Set = (instance, elements) => ((CollectionCodec)owner.Codec).Refill(owner.Get!(instance)!, elements);
                if (!isQuery) owner.FallbackName = view.Name;
            }
        }
    }

    /// <summary>Returns whether a member holds a collection that belongs to one instance only and is never replaced.</summary>
    bool IsRefillable(StoredMember member) =>
        member is { Source: FieldInfo { IsInitOnly: true } or PropertyInfo { CanWrite: false }, Initial: not Array }
        && ((CollectionCodec)member.Codec).IsMutable(member.Initial!) && member.Get!(Factory.Create(Factory.NewArguments())) != member.Initial;
}
