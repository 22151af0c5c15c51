using System.Collections;
using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Protocol.Tables;
using ActorCluster.Serialization;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Keys;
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

    static readonly JsonElement EmptyObject = JsonElement.Parse("{}");

    readonly GraphSerializer _serializer = new(StoredTimes.AddTo(options), Purpose.TableItem);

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

    /// <summary>Converts an item of a table that has the given form.</summary>
    internal T ToObject<T>(Item item, TableForm form) => StoredTimes.In(form, () => ToObject<T>(item)).Result;

    /// <summary>Maps values now, because they may change before the form of their table is known, and returns what selects the result.</summary>
    internal static Func<TableDefinition, T> InBothForms<T>(string name, Func<T> map)
    {
        var (ordered, hasLocal) = StoredTimes.In(TableForm.Ordered, map);
        try
        {
            var text = hasLocal ? StoredTimes.In(TableForm.Text, map).Result : ordered;
            return table => table.Form == TableForm.Text ? text : ordered;
        }
        catch (ArgumentException e)
        {
            var problem = $"stores local times with their offsets, and cannot store this one: {e.InnerException?.Message.TrimEnd('.')}";
            return table => table.Form == TableForm.Text ? throw new MigrationRequiredException(name, problem) : ordered;
        }
    }

    /// <summary>Returns the item to put into a table. Undeclared attributes are kept only if it replaces the item that they were read from.</summary>
    /// <inheritdoc cref="ToItem" path="/exception"/>
    internal Func<TableDefinition, Item> ToPut<T>(string name, T value)
    {
        var mappedFor = InBothForms(name, () =>
        {
            var (item, source) = Map(value);
            return (item, source, Declared: source is null ? item : Map(value, null));
        });
        return table =>
        {
            var (item, source, declared) = mappedFor(table);
            return source is null || TableKeys.CanonicalKeyOf(table, item).Equals(TableKeys.CanonicalKeyOf(table, source.Item)) ? item : declared;
        };
    }

    /// <summary>Converts an object's properties to expression values: <c>more</c> becomes <c>:more</c>.</summary>
    internal (string Placeholder, AttributeValue Value, Codec? Codec)[] ToValues(object values) =>
    [
        .. Convert(values, static (converter, json, codec) => converter.ToItem(json, codec, nameof(values))).Attributes
            .Where(a => !a.Name.EndsWith(Metadata.NotesSuffix, StringComparison.Ordinal))
            .Select(a => (":" + a.Name, a.Value, CodecOf(PropertyOf(values, a.Name)))),
    ];

    /// <summary>Returns the codec of a value's actual type.</summary>
    internal Codec? CodecOf(object? value) => value is null ? null : _serializer.Catalog.For(value.GetType());

    /// <summary>Returns the codec of an attribute, or null if the type of the items does not declare it.</summary>
    internal Codec? CodecAt(Type itemType, string attribute) =>
        CodecAt(itemType, new DocumentPath { Steps = { new PathStep { Name = attribute } } });

    /// <summary>Returns the codec of the value at a path, or of its elements if it is a collection. Returns null if that is not declared.</summary>
    internal Codec? CodecAt(Type itemType, DocumentPath path)
    {
        Codec? codec = _serializer.Catalog.For(itemType);
        foreach (var step in path.Steps) codec = codec?.Child(EmptyObject, step.HasName ? step.Name : null);
        return codec?.Child(EmptyObject, null) ?? codec;
    }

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
            : type.IsEnum || TypeOrders.IsNumber(type) ? KeyType.Number : KeyType.String;
        return new KeyAttribute { Name = known.Name, Type = key };
    }

    object? PropertyOf(object values, string name)
    {
        if (values is IDictionary entries) return entries.Contains(name) ? entries[name] : null;
        var contract = (CodecOf(values) as ObjectCodec)?.Contract;
        return contract?.IndexOf(name) is { } at and >= 0 ? contract.Members[at].Get?.Invoke(values) : null;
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
