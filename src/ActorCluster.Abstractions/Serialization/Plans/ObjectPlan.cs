using System.Runtime.CompilerServices;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>The plan of a class or a struct whose stored members are exactly its fields, apart from those that are excluded.</summary>
sealed class ObjectPlan<T> : Plan<T>
    where T : notnull
{
    readonly Type _type = typeof(T);
    readonly ObjectContract _contract;
    readonly Construction _construction;

    /// <summary>Whether no member refers to anything that must be copied.</summary>
    readonly bool _isFlat;

    readonly bool _hasUnstoredFields;
    readonly bool _hasOwnGetters;

    /// <summary>Whether the class and the stored fields alone determine the JSON, so that equal objects can share it.</summary>
    readonly bool _sharesJson;

    /// <summary>The label, if there is one, followed by the members of the contract.</summary>
    readonly MemberPlan<T>[] _members;

    readonly DerivedPlan<T>? _derived;

    public ObjectPlan(PlainObject parts)
    {
        (_contract, var values, _construction, _hasUnstoredFields) = parts;
        var label = parts.Label?.EnumerateObject().Select(MemberPlan<T>.Create) ?? [];
        _members = [.. label, .. _contract.Members.Zip(values, MemberPlan<T>.Create)];
        _isFlat = Array.TrueForAll(values, value => value?.IsImmutable != false);
        Children = values.OfType<Plan>();
        _hasOwnGetters = values.Contains(null);
        IsImmutable = _isFlat && !_hasUnstoredFields && (typeof(T).IsValueType || _contract.IsDeclaredImmutable);
        DropsFields = _hasUnstoredFields || Array.Exists(values, value => value?.DropsFields == true);
        // A reply must not copy the notes of a state, so they count as computed properties.
        HasGetters = Array.Exists(values, value => value?.HasGetters != false) || Array.Exists(_contract.Members, member => member.NotesField);
        _sharesJson = !HasGetters && !typeof(T).IsValueType && parts.Label is null;
        if (parts.Derived is { } codec && !IsImmutable) _derived = new(codec, initial: null, parts.Levels, HasGetters);
    }

    protected override IEnumerable<Plan> Children { get; }

    Func<object, object, bool> HaveSameFields => field ??= ShallowEquality.Compile(_type);

    Action<object, object> CopyFields => field ??= Accessors.FieldCopier(_type);

    /// <summary>The class alone determines the JSON of an object, so a reply can copy what the plan of a state has written.</summary>
    public override bool WritesLike(object value, in WrittenObject earlier)
    {
        if (!ReferenceEquals(earlier.Value.GetType(), _type)) return false;
        if (earlier.Value == value) return true;
        if (_isFlat && value.GetType() == earlier.Value.GetType() && HaveSameFields(value, earlier.Value)) return true;
        return SameObject(value, earlier.Value, WalkFindings.Untracked);
    }

    protected override bool SameValue(T value, T plain, WalkFindings walk)
    {
        if (!typeof(T).IsValueType)
        {
            if (IsDerived(value) || IsDerived(plain)) return _derived?.Same(value, plain, walk) == true;
            if (_contract.IdentityOf(value) != Identity.None && !walk.Add(value)) return false;
            if (_isFlat && (ReferenceEquals(value, plain) || HaveSameFields(value, plain))) return true;
        }

        foreach (var member in _members)
            if (!member.Same(ref value, ref plain, walk)) return false;
        return true;
    }

    protected override T CopyValue(T plain, WrittenJsonCopier? earlier)
    {
        if (IsDerived(plain)) return _derived!.Copy(plain, earlier)!;

        // A computed property could change an object that the copy shares with the previous one.
        if (_hasOwnGetters) earlier = null;
        if (_isFlat && _sharesJson && earlier?.FindEqual(plain, this, depth: 0) is { } equal) return (T)equal.Value;
        var copy = NewInstance();
        if (_isFlat && !_hasUnstoredFields && !typeof(T).IsValueType)
        {
            CopyFields(plain, copy);
            return copy;
        }

        foreach (var member in _members) member.Copy(ref plain, ref copy, earlier);
        return copy;
    }

    protected override bool TryWriteValue(GraphWriter writer, T value)
    {
        if (IsDerived(value)) return _derived?.TryWrite(writer, value) == true;
        var copier = _sharesJson ? writer.Copier : null;
        writer.CheckLimits();
        if (copier?.TryCopy(writer, value, this) == true) return true;
        if (!IsKeptByConstructor(value)) return false;
        writer.Json.WriteStartObject();
        var start = writer.Position - 1;
        var unknown = typeof(T).IsValueType ? null : writer.Listed?.UnknownOf(value);
        foreach (var member in _members)
            if (!member.TryWrite(writer, ref value)) return false;
        if (unknown is not null && !writer.TryWriteUnknown(unknown)) return false;
        writer.Json.WriteEndObject();
        copier?.Record(writer, value, this, start);
        return true;
    }

    protected override bool TryReadValue(ref Utf8JsonReader json, ref T? value)
    {
        if (json.TokenType != JsonTokenType.StartObject) return false;
        if (_derived is not null && NamesType(json)) return _derived.TryRead(ref json, out value);
        if (!json.Read()) return false;
        var instance = NewInstance();
        foreach (var member in _members)
            if (!member.TryRead(ref json, ref instance)) return false;
        value = instance;
        return json.TokenType == JsonTokenType.EndObject && IsKeptByConstructor(instance);
    }

    static bool NamesType(Utf8JsonReader json) => json.Read() && json.TokenType == JsonTokenType.PropertyName && json.ValueTextEquals("~type"u8);

    /// <summary>Runs a constructor that may check its arguments, as reading does. It gets copies, because it may change or keep them.</summary>
    bool IsKeptByConstructor(T value)
    {
        if (_construction != Construction.ChecksArguments) return true;
        var factory = _contract.Factory;
        var members = _members.AsSpan(^_contract.Members.Length);
        var arguments = factory.NewArguments();
        for (var i = 0; i < factory.Parameters.Length; i++) arguments[i] = members[factory.Parameters[i]].CopyOfValue(ref value);
        var constructed = (T)factory.Create(arguments);
        var walk = new WalkFindings();
        var isKept = true;
        foreach (var index in factory.Parameters) isKept = isKept && members[index].Same(ref constructed, ref value, walk);
        walk.Complete(keepsObjects: false);
        return isKept;
    }

    bool IsDerived(T value) => !typeof(T).IsValueType && !ReferenceEquals(value.GetType(), _type);

    T NewInstance() => _construction == Construction.Initializes ? (T)_contract.Factory.Create(_contract.Factory.NewArguments())
        : typeof(T).IsValueType ? default!
        : (T)RuntimeHelpers.GetUninitializedObject(_type);
}
