using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>The plan of a <see cref="Dictionary{TKey, TValue}"/> with scalar keys, which may be declared as an interface.</summary>
sealed class DictionaryPlan<T, TKey, TValue>(PlainCollection collection, ScalarCodec names, Plan<TKey> keys, Plan<TValue> values) : Plan<T>
    where T : class
    where TKey : notnull
{
    readonly IEqualityComparer<TKey>? _comparer = (IEqualityComparer<TKey>?)collection.Comparer;

    public override bool HasGetters => values.HasGetters;

    public override bool DropsFields => values.DropsFields;

    /// <summary>Gets whether the next version of a state can reuse the dictionary and its JSON as a whole.</summary>
    bool IsFlat => values is { IsImmutable: true, HasGetters: false };

    protected override IEnumerable<Plan> Children => [values];

    public override bool WritesLike(object value, in WrittenObject earlier) =>
        earlier.Value is Written written && written.Plan == this && SameObject(value, written.Value, WalkFindings.Untracked);

    public override object Mark(object value) => new Written((T)value, this);

    protected override bool SameValue(T value, T plain, WalkFindings walk)
    {
        if (!collection.Describes(value) || !walk.Add(value)) return false;
        if (values.IsImmutable && value == plain) return true;
        if (EntriesOf(value).Count != EntriesOf(plain).Count) return false;
        var others = EntriesOf(plain).GetEnumerator();
        foreach (var (key, entry) in EntriesOf(value))
        {
            others.MoveNext();
            if (!keys.Same(key, others.Current.Key, walk) || !values.Same(entry, others.Current.Value, walk)) return false;
        }

        return true;
    }

    protected override T CopyValue(T plain, WrittenJsonCopier? earlier)
    {
        if (IsFlat && earlier?.FindEqual(plain, this, depth: 0) is { } equal) return ((Written)equal.Value).Value;

        var entries = EntriesOf(plain);
        if (values.IsImmutable) return (T)(object)new Dictionary<TKey, TValue?>(entries, _comparer);
        var copy = new Dictionary<TKey, TValue?>(entries.Count, _comparer);
        foreach (var (key, entry) in entries) copy.Add(key, values.Copy(entry, earlier));
        return (T)(object)copy;
    }

    protected override bool TryWriteValue(GraphWriter writer, T value)
    {
        var copier = IsFlat ? writer.Copier : null;
        writer.CheckLimits();
        if (copier?.TryCopy(writer, value, this) == true) return true;

        writer.Json.WriteStartObject();
        var start = writer.Position - 1;
        foreach (var (key, entry) in EntriesOf(value))
        {
            var name = names.KeyToName(key);
            var isExact = (names.IsBuiltIn && key is string or int or long or Guid)
                || keys.Same(key, (TKey)names.NameToKey(name), WalkFindings.Untracked);
            writer.Json.WritePropertyName(name);
            if (!isExact || !values.TryWrite(writer, entry)) return false;
        }

        writer.Json.WriteEndObject();
        copier?.Record(writer, value, this, start);
        return true;
    }

    protected override bool TryReadValue(ref Utf8JsonReader json, ref T? value)
    {
        if (json.TokenType != JsonTokenType.StartObject) return false;
        var entries = new Dictionary<TKey, TValue?>(_comparer);
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            var key = (TKey)names.NameToKey(json.GetString()!);
            if (!json.Read() || !values.TryRead(ref json, out var entry) || !entries.TryAdd(key, entry)) return false;
        }

        value = (T)(object)entries;
        return true;
    }

    static Dictionary<TKey, TValue?> EntriesOf(object value) => (Dictionary<TKey, TValue?>)value;

    /// <summary>The comparer and the JSON of a dictionary depend on its member, for which the plan stands.</summary>
    sealed record Written(T Value, Plan Plan);
}
