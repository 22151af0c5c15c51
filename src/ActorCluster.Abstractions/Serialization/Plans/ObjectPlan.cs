using System.Runtime.CompilerServices;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>The plan of a class or a struct whose stored members are exactly its fields, so that no constructor needs to run.</summary>
sealed class ObjectPlan<T> : Plan<T>
    where T : notnull
{
    readonly Type _type = typeof(T);
    readonly ObjectContract _contract;

    /// <summary>Whether no member refers to anything that must be copied.</summary>
    readonly bool _isFlat;

    readonly MemberPlan<T>[] _members;

    /// <param name="contract">The type's contract.</param>
    /// <param name="values">The plan of each member's value, which is null for a computed property.</param>
    public ObjectPlan(ObjectContract contract, Plan?[] values)
    {
        _contract = contract;
        _members = [.. contract.Members.Zip(values, MemberPlan<T>.Create)];
        _isFlat = Array.TrueForAll(values, value => value?.IsImmutable != false);
        IsImmutable = _isFlat && (typeof(T).IsValueType || contract.IsDeclaredImmutable);
        // A reply must not copy the notes of a state, so they count as computed properties.
        HasGetters = Array.Exists(values, value => value?.HasGetters != false) || Array.Exists(contract.Members, member => member.NotesField);
    }

    Func<object, object, bool> HaveSameFields => field ??= ShallowEquality.Compile(_type);

    Action<object, object> CopyFields => field ??= Accessors.FieldCopier(_type);

    /// <summary>The class alone determines the JSON of an object, so a reply can copy what the plan of a state has written.</summary>
    public override bool WritesLike(object value, in WrittenObject earlier)
    {
        if (earlier.Plan != this && !ReferenceEquals(earlier.Value.GetType(), _type)) return false;
        if (earlier.Value == value) return true;
        if (_isFlat && value.GetType() == earlier.Value.GetType() && HaveSameFields(value, earlier.Value)) return true;
        return SameRoot(value, earlier.Value, WalkFindings.Untracked);
    }

    protected override bool SameValue(T value, T plain, WalkFindings walk)
    {
        if (!typeof(T).IsValueType)
        {
            if (IsDerived(value) || (_contract.IdentityOf(value) != Identity.None && !walk.Add(value))) return false;
            if (_isFlat && (ReferenceEquals(value, plain) || HaveSameFields(value, plain))) return true;
        }

        foreach (var member in _members)
            if (!member.Same(ref value, ref plain, walk)) return false;
        return true;
    }

    protected override T CopyValue(T plain, WrittenJsonCopier? earlier)
    {
        if (_isFlat && earlier?.FindEqual(plain, this, depth: 0) is { } equal) return (T)equal.Value;
        var copy = NewInstance();
        if (_isFlat)
        {
            CopyFields(plain, copy);
            return copy;
        }

        foreach (var member in _members) member.Copy(ref plain, ref copy, earlier);
        return copy;
    }

    protected override bool TryWriteValue(GraphWriter writer, T value)
    {
        // A computed property can have another value next time.
        var copier = HasGetters || typeof(T).IsValueType ? null : writer.Copier;
        writer.CheckLimits();
        if (copier?.TryCopy(writer, value, this) == true) return true;
        if (IsDerived(value)) return false;
        writer.Json.WriteStartObject();
        var start = writer.Position - 1;
        foreach (var member in _members)
            if (!member.TryWrite(writer, ref value)) return false;
        writer.Json.WriteEndObject();
        copier?.Record(writer, value, this, start);
        return true;
    }

    protected override bool TryReadValue(ref Utf8JsonReader json, ref T? value)
    {
        if (json.TokenType != JsonTokenType.StartObject || !json.Read()) return false;
        var instance = NewInstance();
        foreach (var member in _members)
            if (!member.TryRead(ref json, ref instance)) return false;
        value = instance;
        return json.TokenType == JsonTokenType.EndObject;
    }

    bool IsDerived(T value) => !typeof(T).IsValueType && !ReferenceEquals(value.GetType(), _type);

    T NewInstance() => typeof(T).IsValueType ? default! : (T)RuntimeHelpers.GetUninitializedObject(_type);
}
