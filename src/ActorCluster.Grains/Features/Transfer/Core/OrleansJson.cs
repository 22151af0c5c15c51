using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Calls.Transfer;
using ActorCluster.Protocol;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Transfer;

/// <summary>
/// Translates the JSON of Orleans' default storage serializer, which is Json.NET with type names and object references, to the JSON of a state type.
/// It follows the codecs of that type, because only they show whether an object is a dictionary and which derived types are allowed. A type name from
/// the input never reaches the type loader.
/// </summary>
sealed class OrleansJson(CodecCatalog catalog, Action<string> warn)
{
    static readonly ConcurrentDictionary<Type, TypeNames> Names = new();
    static readonly JsonSerializerOptions Output = new() { MaxDepth = 2 * TransferLimits.JsonDepth };

    readonly Dictionary<(Type Declared, string Name), Type> _types = [];
    readonly Dictionary<string, JsonElement> _byId = new(StringComparer.Ordinal);
    readonly HashSet<string> _shared = new(StringComparer.Ordinal);

    /// <summary>The IDs of the objects that enclose the current value, outermost first.</summary>
    readonly List<string?> _enclosing = [];

    /// <summary>A lower bound on the size of the result. References are written in full, so a small input can have a huge result.</summary>
    long _bytes;

    /// <exception cref="InvalidDataException">The JSON cannot be translated.</exception>
    public byte[] Convert(Type type, ReadOnlyMemory<byte> json)
    {
        using var document = JsonDocument.Parse(json, JsonLineText.LineOptions);
        _byId.Clear();
        _shared.Clear();
        _enclosing.Clear();
        _bytes = 0;
        FindReferences(document.RootElement);
        var root = new Location([], "", 0);
        var state = JsonSerializer.SerializeToUtf8Bytes(Translate(document.RootElement, catalog.For(type), root), Output);
        return root.Notes.Count == 0 ? state : [.. state, .. WhitespaceTrailer.Encode(root.Notes)];
    }

    static string? TextOf(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var value) ? value.ToString() : null;

    static IEnumerable<JsonProperty> DataOf(JsonElement json) => json.EnumerateObject().Where(property => property.Name is not ("$id" or "$type"));

    void FindReferences(JsonElement json)
    {
        if (TextOf(json, "$id") is { } id) _byId.TryAdd(id, json);
        if (TextOf(json, "$ref") is { } reference) _shared.Add(reference);
        if (json.ValueKind == JsonValueKind.Array)
            foreach (var element in json.EnumerateArray()) FindReferences(element);
        if (json.ValueKind == JsonValueKind.Object)
            foreach (var property in json.EnumerateObject()) FindReferences(property.Value);
    }

    /// <param name="json">The value.</param>
    /// <param name="codec">The codec of its declared type, or null if the state type does not declare it.</param>
    /// <param name="at">Its location.</param>
    JsonNode? Translate(JsonElement json, Codec? codec, Location at)
    {
        Count(1);
        if (at.Depth > TransferLimits.JsonDepth) throw new InvalidDataException("the state is nested too deeply, or a collection contains itself");
        codec = codec?.Underlying;
        if (TextOf(json, "$ref") is { } reference)
        {
            if (_enclosing.LastIndexOf(reference) is >= 0 and var level)
            {
                at.Note(Metadata.AncestorNote, (_enclosing.Count - 1 - level).ToString(CultureInfo.InvariantCulture));
                return null;
            }

            if (!_byId.TryGetValue(reference, out json)) throw new InvalidDataException($"the state has no object for \"$ref\":\"{reference}\"");
        }

        var id = TextOf(json, "$id");
        if (codec is CollectionCodec && id is not null && _shared.Contains(id)) at.Note(Metadata.SharedNote, id);
        if (codec is UntypedCodec && json.ValueKind is JsonValueKind.Object or JsonValueKind.Array)
            warn("a member that is declared as object holds an object or a collection, which becomes a JsonElement");
        if (json.ValueKind == JsonValueKind.Object && (json.TryGetProperty("$values", out var inner) || json.TryGetProperty("$value", out inner)))
            json = inner;

        return json.ValueKind switch
        {
            JsonValueKind.Array =>
                new JsonArray([.. json.EnumerateArray().Select((element, i) => Translate(element, codec?.Child(json, null), at.Below($"{i}")))]),
            JsonValueKind.Object when codec is CollectionCodec => TranslateDictionary(json, codec, at),
            JsonValueKind.Object => TranslateObject(json, id, codec as ObjectCodec, at.Depth),
            _ => TranslateScalar(json, codec, at),
        };
    }

    JsonValue? TranslateScalar(JsonElement json, Codec? codec, Location at)
    {
        var text = json.GetRawText();
        Count(text.Length);
        // These are the types that Json.NET gives to a member of type object.
        var boxed = json.ValueKind switch
        {
            JsonValueKind.String => nameof(String),
            JsonValueKind.True or JsonValueKind.False => nameof(Boolean),
            JsonValueKind.Number => json.TryGetInt64(out _) ? nameof(Int64) : text.AsSpan().ContainsAny(".eE") ? nameof(Double) : null,
            _ => null,
        };
        if (codec is UntypedCodec && boxed is not null) at.Note(Metadata.TypeNote, boxed);
        return codec is SurrogateCodec && json.ValueKind == JsonValueKind.Number ? JsonValue.Create(text) : JsonValue.Create(json);
    }

    JsonObject TranslateDictionary(JsonElement json, Codec codec, Location at)
    {
        var entries = new JsonObject();
        foreach (var entry in DataOf(json))
        {
            Count(entry.Name.Length);
            var values = codec.Child(json, entry.Name) ?? throw new InvalidDataException(
                $"Orleans stored an object with text keys for a {TypeNames.Display(codec.Type)}; declare a dictionary with string keys");
            entries[entry.Name] = Translate(entry.Value, values, at.Below(entry.Name));
        }

        return entries;
    }

    JsonObject TranslateObject(JsonElement json, string? id, ObjectCodec? codec, int depth)
    {
        var (result, contract) = (new JsonObject(), codec?.ContractOf(depth == 0 ? codec.Type : TypeOf(codec.Type, TextOf(json, "$type"))));
        if (contract?.Type != codec?.Type) result[Metadata.Type] = NamesOf(codec!.Type).NameOf(contract!.Type);
        if (contract is not null && id is not null && _shared.Contains(id)) result[Metadata.Shared] = id;
        _enclosing.Add(id);
        foreach (var property in DataOf(json))
        {
            // Orleans stored the C# name, which a naming policy or an attribute may change here.
            var member = contract is null ? null
                : contract.IndexOf(property.Name) is >= 0 and var index ? contract.Members[index]
                : Array.Find(contract.Members, member => member.Source?.Name == property.Name);
            var (name, at) = (member?.Name ?? property.Name, new Location([], "", depth + 1));
            Count(name.Length);
            result[name] = Translate(property.Value, member?.Codec, at);
            if (at.Notes.Count > 0) result[name + Metadata.NotesSuffix] = at.Notes;
        }

        _enclosing.RemoveAt(_enclosing.Count - 1);
        // Orleans omits a member that has its default value, even if it is required.
        foreach (var member in contract?.Members.Where(member => member.IsRequired && !result.ContainsKey(member.Name)) ?? [])
            result[member.Name] = JsonSerializer.SerializeToNode(CodecCatalog.DefaultOf(member.Type), member.Type, catalog.Options);
        return result;
    }

    /// <summary>Finds the class for a name such as <c>Shop.Outer+Coupon, Shop</c>. It may have moved to another namespace.</summary>
    Type TypeOf(Type declared, string? stored)
    {
        if (stored is null && declared.IsAbstract) throw new InvalidDataException($"a value of {TypeNames.Display(declared)} has no \"$type\"");
        if (stored is null || declared.IsSealed || (TypeRules.IsFramework(declared) && !declared.IsAbstract)) return declared;
        var name = stored.Split(',', '[')[0].Replace('+', '.');
        if (_types.TryGetValue((declared, name), out var known)) return known;
        try
        {
            return _types[(declared, name)] = NamesOf(declared).Resolve(name);
        }
        catch (JsonException) when (!declared.IsAbstract)
        {
            warn($"the application has no class '{name}', so its objects become {TypeNames.Display(declared)}");
            return _types[(declared, name)] = declared;
        }
    }

    static TypeNames NamesOf(Type declared) => Names.GetOrAdd(declared, static type => new TypeNames(type));

    void Count(int bytes)
    {
        if ((_bytes += bytes) > Limits.MaxValueBytes) throw new InvalidDataException($"the state has more than {Limits.MaxValueBytes} bytes");
    }

    /// <param name="Notes">The notes of the member that holds the value.</param>
    /// <param name="Pointer">The JSON pointer from that member to the value.</param>
    /// <param name="Depth">The number of enclosing objects and collections.</param>
    readonly record struct Location(JsonObject Notes, string Pointer, int Depth)
    {
        public Location Below(string step) =>
            new(Notes, $"{Pointer}/{step.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal)}", Depth + 1);

        public void Note(string name, string value) => (Notes[Pointer] ??= new JsonObject())[name] = value;
    }
}
