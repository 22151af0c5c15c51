using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization;

/// <summary>The codec of a collection. It preserves the class, the comparer and the identity; its subclasses handle the elements.</summary>
abstract class CollectionCodec : Codec
{
    readonly CollectionKind _usual;

    /// <summary>The declared type or, if that is a read-only wrapper, the interface that it wraps.</summary>
    readonly Type _target;

    readonly ConcurrentDictionary<Type, CollectionKind?> _kinds = new();
    readonly ConcurrentDictionary<Type, OwnClass?> _ownClasses = new();
    readonly ComparerNames _hashing;
    readonly ComparerNames _sorting;
    readonly ValueComparers? _valueComparers;
    readonly Purpose _purpose;

    /// <summary>The default value of a struct such as <c>ImmutableArray</c>, which cannot be enumerated and is written as null.</summary>
    readonly object? _uninitialized;

    protected CollectionCodec(Purpose purpose, Type type, CollectionFamily family, CollectionKind usual) : base(type)
    {
        _purpose = purpose;
        (Family, _usual, _target, IsSet) = (family, usual, ReadOnlyViews.WrappedType(type) ?? type, TypeRules.IsSet(type));
        (_hashing, _sorting) = (new(family.ComparedType, sorts: false), new(family.ComparedType, sorts: true));
        _valueComparers = family is DictionaryFamily dictionaries ? new(dictionaries) : null;
        _uninitialized = usual.Elements is null && TypeRules.IsFramework(type) ? CodecCatalog.DefaultOf(type) : null;
    }

    public bool IsSet { get; }

    protected CollectionFamily Family { get; }

    bool IsWrapper => _target != Type;

    /// <summary>Returns the codec of a collection type, or null if the type is not a collection that can be rebuilt from its elements.</summary>
    public static CollectionCodec? TryCreate(CodecCatalog catalog, Type type, JsonNumberHandling? numbers)
    {
        if (FamilyOf(type) is not { } family) return null;
        var target = ReadOnlyViews.WrappedType(type) ?? type;
        var usual = Array.Find(family.Kinds, kind => target.IsInterface ? kind.Type.IsAssignableTo(target) : kind.Type == target)
            ?? (!type.IsAbstract && (type.IsValueType || type.GetConstructor([]) is not null) ? family.Custom(type) : null);
        if (usual is null) return null;
        return family is DictionaryFamily dictionaries && catalog.For(family.ComparedType) is ScalarCodec { CanBeKey: true } keys
            ? new DictionaryCodec(catalog, type, dictionaries, usual, keys, numbers)
            : new SequenceCodec(catalog, type, family, usual, numbers);
    }

    public bool IsMutable(object value) => value is not Array { Length: 0 } && KindOf(value)?.Has(CollectionTraits.Mutable) == true;

    /// <summary>Returns the object that identifies a collection which must stay one if it occurs twice, or null if a copy is as good.</summary>
    public object? IdentifyingObjectOf(object value)
    {
        if (IsMutable(value)) return Type.IsValueType ? null : value;
        // Records compare even immutable collections by reference. All empty ones of a class are the same object anyway.
        var isList = KindOf(value) is not null || CompilerNames.IsCollectionExpression(value.GetType());
        if (_purpose != Purpose.State || !isList || value is not IEnumerable elements || !elements.Cast<object?>().Any()) return null;
        if (value is not ValueType) return value;
        return TypeRules.Is(value.GetType(), typeof(ImmutableArray<>)) ? ObjectLayout.Of(value).Fields[0].GetValue(value) : null;
    }

    /// <summary>Returns whether a value computes its elements from another collection, as a LINQ query or the keys of a dictionary do.</summary>
    public bool IsQuery(object value) => KindOf(value) is null && TypeRules.IsFramework(value.GetType());

    /// <summary>Replaces the elements of a mutable collection with those of another.</summary>
    public void Refill(object target, object? source)
    {
        Family.Refill(target, source is null ? Family.NewList(0) : _usual.Elements?.Invoke(source) ?? (IEnumerable)source);
        if (Family is DictionaryFamily && source is not null) RequireCount(target, CountOf(source));
    }

    public sealed override void Write(GraphWriter writer, object value, object? initial, Origin? origin)
    {
        if (_uninitialized?.Equals(value) == true)
        {
            writer.Json.WriteNullValue();
            return;
        }

        if (value is ValueType) writer.NoteView(value);
        var wrapped = Unwrap(value);
        value = wrapped ?? value;
        var shared = 0;
        var key = IdentifyingObjectOf(value);
        var identity = key is null ? Identity.None : IdentityOf(value);
        if ((key is not null || !Type.IsValueType) && !writer.VisitWithNote(key ?? value, identity, out shared)) return;
        if (shared > 0 && wrapped is not null && !IsWrapper) writer.Note(Metadata.ViewNote, "true");
        if (!_target.IsInterface && value.GetType() != Type && CollectionFields.Of(value.GetType()).AddsMembersTo(Type))
        {
            throw new NotSupportedException(
                $"{TypeNames.Display(value.GetType())} is a collection with members of its own, which are not stored. "
                + "Use a class that contains the collection.");
        }

        var (kind, comparer) = Describe(value, keepsArrays: shared > 0);
        var (expectedKind, expectedComparer) = Describe(initial);
        var isInitialClass = value.GetType() == initial?.GetType();
        if (writer.Purpose != Purpose.Message && !writer.Findings.IsOutputOnly && OwnClassOf(value) is { } own
            && (isInitialClass ? own.Kind is null : own.Overrides))
        {
            throw new NotSupportedException(
                $"it would be read back without the behavior of its class {TypeNames.Display(value.GetType())}. Declare it as that class "
                + "and give the class a public parameterless constructor, or use a class that contains the collection.");
        }

        if (kind != expectedKind || (!isInitialClass && OwnClassOf(initial)?.Kind is not null)) writer.Note(Metadata.CollectionNote, kind.Name);
        if (!writer.Findings.IsOutputOnly && !ComparerNames.AreSame(comparer, kind == expectedKind ? expectedComparer : null))
            writer.Note(Metadata.ComparerNote, NamesFor(kind).NameOf(comparer));
        _valueComparers?.Write(writer, value, initial);
        writer.Findings.HasUnstableOrder |= kind.Has(CollectionTraits.UnstableOrder);
        writer.CheckLimits();
        WriteElements(writer, ElementsOf(value, writer.Findings), writer.Origins?.Match(value, origin));
    }

    public sealed override object? Read(GraphReader reader, JsonElement json, object? initial)
    {
        var wraps = IsWrapper || reader.Note(Metadata.ViewNote) is not null;
        var shared = reader.Note(Metadata.SharedNote);
        var collection = shared is null ? null : reader.FindShared(shared, json, _target);
        if (collection is null)
        {
            var elements = ReadElements(reader, json);
            collection = Build(reader, elements, initial);
            collection = _valueComparers?.Restore(reader, collection, initial) ?? collection;
            // Equal elements of a set differ only in the properties that this version does not know.
            var mayLoseData = Family is DictionaryFamily || (IsSet && reader.FoundUnknown && _purpose != Purpose.Message);
            if (mayLoseData && CountOf(collection) < elements.Count) RequireCount(collection, DistinctEntriesIn(json));
            if (shared is not null) reader.AddShared(shared, json, collection);
        }

        return wraps ? Family.Wrap(collection) : collection;
    }

    public sealed override object? ReadNull(GraphReader reader, JsonElement json) => _uninitialized ?? base.ReadNull(reader, json);

    public sealed override bool Same(GraphComparer comparer, object original, object copy)
    {
        if (_uninitialized?.Equals(original) == true) return _uninitialized.Equals(copy) || comparer.ValueDiffers();
        (original, copy) = (Unwrap(original) ?? original, Unwrap(copy) ?? copy);
        if (!Type.IsValueType && comparer.Enter(original, copy, IdentityOf(original)) is { } before) return before;
        if (!comparer.SameSubscriptions(Subscriptions.EventsOf(original.GetType()), original, copy)) return false;
        if (original.GetType() == copy.GetType() && CollectionFields.Of(original.GetType()).FindDifference(original, copy) is { } difference)
        {
            return comparer.Differs(difference[1..], "only the elements of a collection are stored. Use a class that contains the collection.");
        }

        if (KindOf(original) is { ComparerOf: { } comparerOf } kind && KindOf(copy) == kind
            && !ComparerNames.AreSame(NamesFor(kind).Normalize(comparerOf(original)), NamesFor(kind).Normalize(comparerOf(copy))))
        {
            return comparer.Differs("it has another comparer after it is read back. Create the collection with the same comparer everywhere.");
        }

        var (elements, copies) = (ElementsOf(original, comparer.Findings), ElementsOf(copy, null));
        return comparer.Leave(original, elements.Count == copies.Count
            ? SameElements(comparer, elements, copies, copy, Describe(original).Kind.Has(CollectionTraits.Unordered))
            : comparer.Differs($"it has {copies.Count} elements instead of {elements.Count} after it is read back. Keys must stay distinct, and "
                + "constructors and setters must not add or remove elements."));
    }

    public sealed override Plan? CreatePlan(object? initial, int levels)
    {
        var (kind, comparer) = Describe(initial);
        var collection = new PlainCollection(kind, comparer, NamesFor(kind));
        var isStandard = !IsWrapper && OwnClassOf(initial) is null && Family.Kinds.Contains(kind);
        return isStandard && collection.IsExact && levels > 0 ? CreatePlanOf(collection, levels - 1) : null;
    }

    protected abstract Plan? CreatePlanOf(PlainCollection collection, int levels);

    protected abstract void WriteElements(GraphWriter writer, IList elements, Origin? origin);

    protected abstract IList ReadElements(GraphReader reader, JsonElement json);

    protected abstract bool SameElements(GraphComparer comparer, IList elements, IList copies, object copy, bool unordered);

    object Build(GraphReader reader, IList elements, object? initial)
    {
        var (kind, comparer) = Describe(initial);
        var (kindNote, comparerNote) = (reader.Note(Metadata.CollectionNote), reader.Note(Metadata.ComparerNote));
        // A note about the class no longer applies if the declared type has changed.
        if (Array.Find(Family.Kinds, k => k.Name == kindNote && CanHold(k)) is { } noted && noted != kind) (kind, comparer) = (noted, null);
        if (comparerNote is not null && kind.ComparerOf is not null) comparer = NamesFor(kind).Resolve(comparerNote);
        if (kindNote is null && OwnClassOf(initial)?.Kind is { } own) kind = own;
        var collection = kind.Build(elements, comparer);
        // Earlier releases dropped the comparer, so stored keys may collide under it. All of them are kept, with the default comparer.
        return (comparer is not null || kind != _usual) && CountOf(collection) < elements.Count
            ? _usual.Build(elements, null)
            : collection;
    }

    int CountOf(object collection) => (collection as ICollection ?? ElementsOf(collection, null)).Count;

    /// <summary>A caller may repeat a name or an element, as with System.Text.Json.</summary>
    static int DistinctEntriesIn(JsonElement json) => json.ValueKind == JsonValueKind.Object
        ? json.EnumerateObject().DistinctBy(property => property.Name, StringComparer.Ordinal).Count()
        : json.EnumerateArray().DistinctBy(element => element.GetRawText(), StringComparer.Ordinal).Count();

    void RequireCount(object collection, int stored)
    {
        if (CountOf(collection) >= stored) return;
        throw new JsonException(
            $"it would keep {CountOf(collection)} of its {stored} entries. Keys must stay distinct: restore the names of the members of "
            + $"{TypeNames.Display(Family.ComparedType)} and its equality, or merge the entries in a migration.");
    }

    /// <summary>
    /// Returns the class and the comparer with which a collection is rebuilt. Behind an interface, an array or a query becomes a list.
    /// </summary>
    (CollectionKind Kind, object? Comparer) Describe(object? value, bool keepsArrays = false)
    {
        value = value is null ? null : Unwrap(value) ?? value;
        if (value is null || KindOf(value) is not { } kind || !CanHold(kind) || (value is Array && !keepsArrays)) return (_usual, null);
        return (kind, kind.ComparerOf is null ? null : NamesFor(kind).Normalize(kind.ComparerOf(value)));
    }

    /// <summary>Describes the class of a value if it is not the declared one and the application defines how elements are added to it.</summary>
    OwnClass? OwnClassOf(object? value) => value is null || value.GetType() == _usual.Type
        ? null
        : _ownClasses.GetOrAdd(value.GetType(), static (type, codec) => codec.DescribeOwnClass(type), this);

    OwnClass? DescribeOwnClass(Type type)
    {
        if (TypeRules.IsFramework(type) || type.IsArray || CompilerNames.IsGenerated(type) || Family.Custom(type) is not { } kind) return null;
        var overrides = Array.Exists(
            type.GetMethods(BindingFlags.Instance | BindingFlags.NonPublic),
            method => !TypeRules.IsFramework(method.DeclaringType!) && method.GetBaseDefinition().DeclaringType is { } first
                && first != typeof(object) && TypeRules.IsFramework(first));
        return overrides || !Array.Exists(Family.Kinds, known => known.Type.IsAssignableFrom(type))
            ? new(type.GetConstructor([]) is null ? null : kind, overrides)
            : null;
    }

    Identity IdentityOf(object value) => IsMutable(value) ? Identity.Required : Identity.Preferred;

    bool CanHold(CollectionKind kind) => kind == _usual || (_target.IsInterface && kind.Type.IsAssignableTo(_target));

    object? Unwrap(object value) => value.GetType() == _usual.Type ? null : ReadOnlyViews.Unwrap(value);

    CollectionKind? KindOf(object value) => value.GetType() == _usual.Type
        ? _usual
        : _kinds.GetOrAdd(value.GetType(), static (type, kinds) => Array.Find(kinds, kind => kind.Type.IsAssignableFrom(type)), Family.Kinds);

    ComparerNames NamesFor(CollectionKind kind) => kind.Has(CollectionTraits.Sorted) ? _sorting : _hashing;

    IList ElementsOf(object value, WalkFindings? findings)
    {
        var kind = KindOf(value);
        if (kind is not null && value is IList list) return list;
        if (kind is not null || findings is null) return Enumerate(kind?.Elements?.Invoke(value) ?? (IEnumerable)value);
        return findings.Snapshots.TryGetValue(value, out var known) ? known : findings.Snapshots[value] = Enumerate((IEnumerable)value);
    }

    List<object?> Enumerate(IEnumerable elements)
    {
        // The non-generic enumerator of some dictionaries returns DictionaryEntry instead of KeyValuePair.
        return Family is DictionaryFamily dictionaries ? dictionaries.EntriesOf(elements) : [.. elements.Cast<object?>()];
    }

    static CollectionFamily? FamilyOf(Type type)
    {
        var (family, arguments) =
            TypeRules.Is(type, typeof(PriorityQueue<,>)) ? (typeof(PriorityQueueFamily<,>), type.GetGenericArguments())
            : TypeRules.Is(type, typeof(Memory<>)) || TypeRules.Is(type, typeof(ReadOnlyMemory<>))
                ? (typeof(SequenceFamily<>), type.GetGenericArguments())
            : (TypeRules.ArgumentsOf(type, typeof(IDictionary<,>)) ?? TypeRules.ArgumentsOf(type, typeof(IReadOnlyDictionary<,>))) is { } entry
                ? (typeof(DictionaryFamily<,>), entry)
            : type == typeof(IEnumerable) || type == typeof(ICollection) || type == typeof(IList) ? (typeof(SequenceFamily<>), [typeof(object)])
            : (typeof(SequenceFamily<>), TypeRules.ArgumentsOf(type, typeof(IEnumerable<>)));
        return arguments is null ? null : (CollectionFamily?)Activator.CreateInstance(family.MakeGenericType(arguments));
    }

    /// <summary>A collection class of the application.</summary>
    /// <param name="Kind">How it is rebuilt, or null if it has no public parameterless constructor.</param>
    /// <param name="Overrides">Whether it overrides methods of a framework collection, such as <c>InsertItem</c>.</param>
    sealed record OwnClass(CollectionKind? Kind, bool Overrides);
}
