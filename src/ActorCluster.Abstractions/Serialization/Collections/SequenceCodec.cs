using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization;

/// <summary>The codec of a collection that is a JSON array. This includes dictionaries whose keys cannot be property names.</summary>
sealed class SequenceCodec(CodecCatalog catalog, Type type, CollectionFamily family, CollectionKind usual, JsonNumberHandling? numbers)
    : CollectionCodec(catalog.Purpose, type, family, usual)
{
    public override bool IsData => Element is CollectionCodec || Element.IsData;

    Codec Element => field ??= catalog.For(Family.ElementType, numbers);

    public override Codec? Child(JsonElement json, string? name) => name is null ? Element : null;

    /// <summary>Only scalars are known to stay distinct in the copy of a set.</summary>
    protected override Plan? CreatePlanOf(PlainCollection collection, int levels)
    {
        if (Family is DictionaryFamily || Element.CreatePlan(null, levels) is not { } element) return null;
        if (collection.Kind.ComparerOf is not null && !(Element is ScalarCodec && element.IsImmutable)) return null;
        return Plan.Create(typeof(SequencePlan<,>), [Type, Family.ElementType], this, collection, element);
    }

    protected override void WriteElements(GraphWriter writer, IList elements, Origin? origin)
    {
        // System.Text.Json can write and read such a dictionary only while it is empty, and expects an object.
        if (elements.Count == 0 && Family is DictionaryFamily)
        {
            writer.Json.WriteRawValue("{}"u8);
            return;
        }

        var origins = origin is null ? null : writer.Origins!.MatchElements(elements, Element, origin);
        writer.Json.WriteStartArray();
        for (var i = 0; i < elements.Count; i++) writer.WriteElement(Step.At(i), Element, elements[i], origins?.GetValueOrDefault(i));
        writer.Json.WriteEndArray();
    }

    protected override IList ReadElements(GraphReader reader, JsonElement json)
    {
        if (json.ValueKind == JsonValueKind.Object)
        {
            // Earlier releases wrote the public properties of a priority queue, which do not contain its elements.
            if (TypeRules.Is(Type, typeof(PriorityQueue<,>)) || (Family is DictionaryFamily && json.GetPropertyCount() == 0))
                return Family.NewList(0);
            if (Family is DictionaryFamily)
                throw new UntypedJsonException("a dictionary with this key type is an array of objects with a key and a value.");
        }

        if (json.ValueKind != JsonValueKind.Array) throw Mismatch(json);
        var elements = Family.NewList(json.GetArrayLength());
        foreach (var element in json.EnumerateArray()) elements.Add(reader.ReadElement(Step.At(elements.Count), Element, element));
        return elements;
    }

    protected override bool SameElements(GraphComparer comparer, IList elements, IList copies, object copy, bool unordered)
    {
        ILookup<int, object?>? byHash = null;
        for (var i = 0; i < elements.Count; i++)
        {
            var (element, match) = (elements[i], copies[i]);
            if (unordered && !comparer.Matches(Element, element, match))
            {
                byHash ??= copies.Cast<object?>().ToLookup(HashOf);
                match = FindMatch(comparer, element, byHash[HashOf(element)].Concat(copies.Cast<object?>()), match);
            }

            if (!comparer.Same(Step.At(i), Element, element, match)) return false;
        }

        return true;
    }

    /// <summary>Within the loop, the closure of this search would be allocated for every element.</summary>
    object? FindMatch(GraphComparer comparer, object? element, IEnumerable<object?> candidates, object? otherwise) =>
        candidates.FirstOrDefault(other => comparer.Matches(Element, element, other), otherwise);

    int HashOf(object? element) => (Family is DictionaryFamily dictionaries ? dictionaries.Split(element!).Key : element)?.GetHashCode() ?? 0;
}
