using System.Runtime.CompilerServices;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>The plan of a class or a struct whose stored members are exactly its fields, so that no constructor needs to run.</summary>
sealed class ObjectPlan<T> : Plan<T>
    where T : notnull
{
    readonly Type _type = typeof(T);
    readonly bool _hasIdentity;
    readonly MemberPlan<T>[] _members;

    /// <param name="contract">The type's contract.</param>
    /// <param name="values">The plan of each member's value, which is null for a computed property.</param>
    public ObjectPlan(ObjectContract contract, Plan?[] values)
    {
        _hasIdentity = contract.HasIdentity;
        _members = [.. contract.Members.Zip(values, MemberPlan<T>.Create)];
        IsImmutable = !_hasIdentity && Array.TrueForAll(values, value => value?.IsImmutable != false);
    }

    protected override bool SameValue(T value, T plain, WalkFindings walk)
    {
        if (IsDerived(value) || (_hasIdentity && !walk.Seen.Add(value))) return false;
        foreach (var member in _members)
            if (!member.Same(ref value, ref plain, walk)) return false;
        return true;
    }

    protected override T CopyValue(T plain)
    {
        var copy = NewInstance();
        foreach (var member in _members) member.Copy(ref plain, ref copy);
        return copy;
    }

    protected override bool TryWriteValue(GraphWriter writer, T value)
    {
        var copier = IsImmutable && !typeof(T).IsValueType ? writer.Copier : null;
        writer.CheckLimits();
        if (copier?.TryCopy(writer, value, _type) == true) return true;
        if (IsDerived(value)) return false;
        writer.Json.WriteStartObject();
        var start = writer.Position - 1;
        var getters = writer.GettersRun;
        foreach (var member in _members)
            if (!member.TryWrite(writer, ref value)) return false;
        writer.Json.WriteEndObject();

        // A computed property can have another value next time.
        if (writer.GettersRun == getters) copier?.Record(writer, value, _type, start);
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
