using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Protocol.Tables;
using ActorCluster.Serialization;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Typed;

/// <summary>
/// Converts objects to items and back by the same rules as the state of a grain. The attributes and options of System.Text.Json determine names and
/// converters. Byte arrays become binaries, sets of strings, numbers or bytes become sets, and members that are null are omitted.
/// </summary>
public sealed class ItemMapper(JsonSerializerOptions options)
{
    /// <summary>The default mapper, which writes names in camel case and reads them case-insensitively.</summary>
    public static readonly ItemMapper Default = new(JsonSerializerOptions.Web);

    readonly GraphSerializer _serializer = new(options, Purpose.TableItem);

    /// <summary>
    /// The items with attributes that their class does not declare, by the object that was read and by the references that it holds. A copy made by
    /// <c>with</c> holds the same references. An entry lives as long as its key.
    /// </summary>
    readonly ConditionalWeakTable<object, Source> _sources = [];

    /// <summary>Returns the item for an object, including the undeclared attributes that the object was read with.</summary>
    /// <exception cref="ArgumentException">
    /// The value is not an object, or a member cannot be stored or read back. The message names the member.
    /// </exception>
    public Item ToItem<T>(T value) => Map(value).Item;

    /// <summary>Converts a single value, such as a key or an expression operand, to the form that it would have in an item.</summary>
    /// <exception cref="ArgumentException">The value is null or cannot be stored in a table.</exception>
    public AttributeValue ToValue(object value) => Convert(value, static (converter, json, codec) => converter.ToValue(json, codec, "the value"))
        ?? throw new ArgumentException("the value is empty", nameof(value));

    /// <summary>Converts an item to an object of type <typeparamref name="T"/>.</summary>
    /// <exception cref="JsonException">The item does not fit the type.</exception>
    public T ToObject<T>(Item item)
    {
        if (typeof(T) == typeof(PlainItem)) return (T)(object)new PlainItem(item);
        var (value, unknown) = _serializer.Decode(typeof(T), ItemJson.Of(item));
        if (value is null) throw new JsonException($"an item is not a valid {typeof(T).Name}");
        if (unknown is null) return (T)value;
        var source = new Source(item, unknown);
        foreach (var key in (unknown.Root.Members ?? []).Where(member => unknown.HolderOf(member) == unknown.Root).Append(value))
            _sources.AddOrUpdate(key!, source);
        return (T)value;
    }

    /// <summary>Returns the item to put into a table. Undeclared attributes are kept only if it replaces the item that they were read from.</summary>
    /// <inheritdoc cref="ToItem" path="/exception"/>
    internal Func<TableDefinition, Item> ToPut<T>(T value)
    {
        var (item, source) = Map(value);
        if (source is null) return _ => item;
        var declared = Map(value, null);
        return table =>
            table.Key.Partition.Concat(table.Key.Sort).All(key => Equals(item.Find(key.Name), source.Item.Find(key.Name))) ? item : declared;
    }

    /// <summary>Converts an object's properties to expression values: <c>more</c> becomes <c>:more</c>.</summary>
    internal IReadOnlyDictionary<string, AttributeValue> ToValues(object values) =>
        Convert(values, static (converter, json, codec) => converter.ToItem(json, codec, nameof(values))).Attributes
            .Where(a => !a.Name.EndsWith(Metadata.NotesSuffix, StringComparison.Ordinal))
            .ToDictionary(a => ":" + a.Name, a => a.Value, StringComparer.Ordinal);

    /// <summary>Returns the key attribute for a property.</summary>
    /// <exception cref="ArgumentException">The expression does not select a serialized property.</exception>
    internal KeyAttribute KeyOf<T>(Expression<Func<T, object?>> property)
    {
        var body = property.Body is UnaryExpression { NodeType: ExpressionType.Convert } boxed ? boxed.Operand : property.Body;
        var members = (_serializer.Catalog.For(typeof(T)) as ObjectCodec)?.Contract.Members ?? [];
        if (body is not MemberExpression { Member: var member }
            || Array.Find(members, m => m.Source?.HasSameMetadataDefinitionAs(member) == true) is not { } known)
            throw new ArgumentException($"{property} is not a serialized property", nameof(property));
        var type = Nullable.GetUnderlyingType(known.Type) ?? known.Type;
        var key = type == typeof(byte[])
            ? KeyType.Binary
            : type.IsEnum || (type.IsPrimitive && type != typeof(bool) && type != typeof(char)) || type == typeof(decimal)
                ? KeyType.Number
                : KeyType.String;
        return new KeyAttribute { Name = known.Name, Type = key };
    }

    (Item Item, Source? Source) Map<T>(T value)
    {
        var source = value is null ? null : SourceOf(value);
        return (Map(value, source), source);
    }

    Item Map<T>(T value, Source? source)
    {
        var catalog = _serializer.Catalog;
        var codec = catalog.For(typeof(T));
        // A dictionary or a JSON element is a plain map of attributes, which has no place for metadata.
        var isPlain = codec.Underlying is not ObjectCodec || CompilerNames.IsAnonymous(typeof(T));
        var name = value is JsonElement or JsonNode ? "item" : typeof(T).Name;
        try
        {
            var encoded = _serializer.Encode(typeof(T), value, source?.Unknown, isPlain);
            using var json = JsonDocument.Parse(encoded.Json, catalog.DocumentOptions);
            if (json.RootElement.ValueKind != JsonValueKind.Object)
                throw new ArgumentException($"{name} is serialized as {json.RootElement.ValueKind}; an item must be an object", nameof(value));
            var item = new AttributeConverter(source?.Item, isPlain).ToItem(json.RootElement, codec, name);
            if (!isPlain) _serializer.Verify(encoded, ItemJson.Of(item));
            return item;
        }
        catch (NotSupportedException e)
        {
            throw new ArgumentException(e.Message, nameof(value), e);
        }
    }

    TResult Convert<TResult>(object value, Func<AttributeConverter, JsonElement, Codec, TResult> convert)
    {
        var catalog = _serializer.Catalog;
        try
        {
            using var json = JsonDocument.Parse(_serializer.Encode(value.GetType(), value, isOutputOnly: true).Json, catalog.DocumentOptions);
            return convert(new AttributeConverter(null, isPlain: true), json.RootElement, catalog.For(value.GetType()));
        }
        catch (NotSupportedException e)
        {
            throw new ArgumentException(e.Message, nameof(value), e);
        }
    }

    Source? SourceOf<T>(T value)
    {
        if (_sources.TryGetValue(value!, out var own) && own.Unknown.Root.Value?.GetType() == value!.GetType()) return own;
        if (_serializer.Catalog.For(typeof(T)).Underlying is not ObjectCodec codec) return null;
        return codec.ContractOf(value!.GetType()).ValuesOf(value).Where(UnknownProperties.IsEvidence)
            .Select(member => _sources.TryGetValue(member!, out var source) ? source : null)
            .FirstOrDefault(source => source?.Unknown.Root.Value?.GetType() == value.GetType());
    }

    /// <summary>An item as it was read, with the attributes that its class does not declare.</summary>
    sealed record Source(Item Item, UnknownProperties Unknown);
}
