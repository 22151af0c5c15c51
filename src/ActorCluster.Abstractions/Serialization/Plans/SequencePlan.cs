using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>The plan of an array, a list, a set, a queue or a stack. Like the codec, it builds each collection from a list of its elements.</summary>
sealed class SequencePlan<T, TElement> : Plan<T>
    where T : IEnumerable<TElement?>
{
    readonly CollectionCodec _codec;
    readonly PlainCollection _class;
    readonly Plan<TElement> _element;
    readonly bool _isList;

    public SequencePlan(CollectionCodec codec, PlainCollection collection, Plan<TElement> element)
    {
        _codec = codec;
        _class = collection;
        _element = element;
        _isList = collection.Kind.Type == typeof(List<TElement>);
        HasGetters = element.HasGetters;
        DropsFields = element.DropsFields;
    }

    protected override IEnumerable<Plan> Children => [_element];

    protected override bool SameValue(T value, T plain, WalkFindings walk)
    {
        if (!IsPlain(value) || (_codec.IdentifyingObjectOf(value) is { } key && !walk.Add(key))) return false;
        if (_element.IsImmutable && ReferenceEquals(value, plain)) return true;
        var elements = ElementsOf(value);
        var others = ElementsOf(plain);
        if (elements.Length != others.Length) return false;
        for (var i = 0; i < elements.Length; i++)
            if (!_element.Same(elements[i], others[i], walk)) return false;
        return true;
    }

    protected override T CopyValue(T plain, WrittenJsonCopier? earlier)
    {
        var elements = new List<TElement?>(plain);
        if (_element.IsImmutable) return Build(elements);
        foreach (ref var element in CollectionsMarshal.AsSpan(elements)) element = _element.Copy(element, earlier);
        return Build(elements);
    }

    protected override bool TryWriteValue(GraphWriter writer, T value)
    {
        if (!IsPlain(value)) return false;
        writer.CheckLimits();
        writer.Json.WriteStartArray();
        foreach (var element in ElementsOf(value))
            if (!_element.TryWrite(writer, element)) return false;
        writer.Json.WriteEndArray();
        return true;
    }

    protected override bool TryReadValue(ref Utf8JsonReader json, ref T? value)
    {
        if (json.TokenType != JsonTokenType.StartArray) return false;
        var elements = new List<TElement?>();
        while (json.Read() && json.TokenType != JsonTokenType.EndArray)
        {
            if (!_element.TryRead(ref json, out var element)) return false;
            elements.Add(element);
        }

        value = Build(elements);
        // The codec keeps elements that collide under the comparer.
        return _class.Comparer is null || value.Count() == elements.Count;
    }

    static ReadOnlySpan<TElement?> ElementsOf(T value) => value switch
    {
        List<TElement?> list => CollectionsMarshal.AsSpan(list),
        TElement?[] array => array,
        _ => value.ToArray(),
    };

    /// <summary>Behind an interface, an array or the result of a collection expression becomes a list.</summary>
    bool IsPlain(T value)
    {
        if (_class.Describes(value)) return value is not ImmutableArray<TElement> { IsDefault: true };
        var type = value.GetType();
        return _isList && (type == typeof(TElement[]) || CompilerNames.IsCollectionExpression(type));
    }

    T Build(List<TElement?> elements) => (T)_class.Kind.Build(elements, _class.Comparer);
}
