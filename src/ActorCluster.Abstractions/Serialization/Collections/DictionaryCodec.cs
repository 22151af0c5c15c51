using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization;

/// <summary>The codec of a dictionary that is a JSON object.</summary>
sealed class DictionaryCodec(
    CodecCatalog catalog, Type type, DictionaryFamily family, CollectionKind usual, ScalarCodec keys, JsonNumberHandling? numbers)
    : CollectionCodec(catalog.Purpose, type, family, usual)
{
    readonly DictionaryFamily _family = family;

    public override bool IsData => Values is CollectionCodec || Values.IsData;

    Codec Values => field ??= catalog.For(_family.ValueType, numbers);

    public override Codec? Child(JsonElement json, string? name) => Values;

    protected override Plan? CreatePlanOf(PlainCollection collection, int levels)
    {
        if (!TypeRules.Is(collection.Kind.Type, typeof(Dictionary<,>)) || catalog.Options.DictionaryKeyPolicy is not null) return null;
        return keys.CreatePlan(null, levels) is { IsImmutable: true } key && Values.CreatePlan(null, levels) is { } value
            ? Plan.Create(typeof(DictionaryPlan<,,>), [Type, keys.Type, _family.ValueType], collection, keys, key, value)
            : null;
    }

    protected override void WriteElements(GraphWriter writer, IList elements, Origin? origin)
    {
        writer.Json.WriteStartObject();
        foreach (var entry in elements)
        {
            var (key, value) = _family.Split(entry);
            var name = keys.KeyToName(key);
            var originalKey = catalog.Options.DictionaryKeyPolicy is not null && key is string text && text != name ? text : null;
            writer.Json.WritePropertyName(name);
            writer.WriteElement(Step.Key(name), Values, value, writer.Origins?.AtKey(origin, name, value), originalKey);
        }

        writer.Json.WriteEndObject();
    }

    protected override IList ReadElements(GraphReader reader, JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object) throw Mismatch(json);
        var entries = _family.NewList(json.GetPropertyCount());
        foreach (var property in json.EnumerateObject())
        {
            var name = property.Name;
            _family.Add(entries, keys.NameToKey(reader.OriginalKey(name)), reader.ReadElement(Step.Key(name), Values, property.Value));
        }

        return entries;
    }

    protected override bool SameElements(GraphComparer comparer, IList elements, IList copies, object copy, bool unordered)
    {
        for (var i = 0; i < elements.Count; i++)
        {
            var ((key, value), (copiedKey, copiedValue)) = (_family.Split(elements[i]!), _family.Split(copies[i]!));
            if (!comparer.Matches(keys, key, copiedKey) && !(unordered && _family.TryGetValue(copy, key, out copiedValue)))
                return comparer.Differs("its keys or their order differ after it is read back. Use a list of entries instead.");
            if (!comparer.Same(key is string name ? Step.Key(name) : Step.At(i), Values, value, copiedValue)) return false;
        }

        return true;
    }
}
