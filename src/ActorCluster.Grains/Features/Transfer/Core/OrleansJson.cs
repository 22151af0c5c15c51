using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Calls.Transfer;
using ActorCluster.Protocol;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Features.Transfer;

/// <summary>
/// Translates the JSON of Orleans' default storage serializer, which is Json.NET with type names and object references, to the JSON of a state type.
/// It follows the codecs of that type, because only they show whether an object is a dictionary and which derived types are allowed.
/// </summary>
sealed class OrleansJson
{
    static readonly JsonSerializerOptions Output = new() { MaxDepth = 2 * TransferLimits.JsonDepth };

    readonly CodecCatalog _catalog;
    readonly OrleansTypes _types;
    readonly OrleansReferences _references;
    readonly OrleansLosses _losses;
    readonly Dictionary<string, JsonElement> _byId = new(StringComparer.Ordinal);
    readonly HashSet<string> _shared = new(StringComparer.Ordinal);

    /// <summary>The IDs of the objects that enclose the current value, outermost first.</summary>
    readonly List<string?> _enclosing = [];

    /// <summary>A lower bound on the size of the result. References are written in full, so a small input can have a huge result.</summary>
    long _bytes;

    public OrleansJson(JsonElement document, CodecCatalog catalog, OrleansTypes types, OrleansReferences references, OrleansLosses losses)
    {
        (_catalog, _types, _references, _losses) = (catalog, types, references, losses);
        FindReferences(document);
    }

    /// <summary>Translates the document or a part of it.</summary>
    /// <exception cref="InvalidDataException">The JSON cannot be translated.</exception>
    public byte[] Convert(Type type, JsonElement json)
    {
        var root = new Location([], "", 0);
        var state = JsonSerializer.SerializeToUtf8Bytes(Translate(json, _catalog.For(type), root), Output);
        return root.Notes.Count == 0 ? state : [.. state, .. WhitespaceTrailer.Encode(root.Notes)];
    }

    /// <summary>Returns the object that a value refers to, or the value itself if it is not a reference.</summary>
    public JsonElement Resolve(JsonElement json) => TextOf(json, "$ref") is not { } reference ? json
        : _byId.TryGetValue(reference, out var target) ? target
        : throw new InvalidDataException($"the state has no object for \"$ref\":\"{reference}\"");

    /// <summary>Returns a list or a scalar without the object that names its type.</summary>
    public static JsonElement ContentOf(JsonElement json) =>
        json.ValueKind == JsonValueKind.Object && (json.TryGetProperty("$values", out var inner) || json.TryGetProperty("$value", out inner))
            ? inner
            : json;

    public static string? TextOf(JsonElement json, string name) =>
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
        if (TextOf(json, "$ref") is { } reference && _enclosing.LastIndexOf(reference) is >= 0 and var level)
        {
            at.Note(Metadata.AncestorNote, (_enclosing.Count - 1 - level).ToString(CultureInfo.InvariantCulture));
            return null;
        }

        json = Resolve(json);
        var id = TextOf(json, "$id");
        if (codec is CollectionCodec && id is not null && _shared.Contains(id)) at.Note(Metadata.SharedNote, id);
        if (codec is UntypedCodec && json.ValueKind is JsonValueKind.Object or JsonValueKind.Array)
            _losses.Warn("a member that is declared as object holds an object or a collection, which becomes a JsonElement");
        if (codec is DelegatingCodec && _catalog.Options.ReferenceHandler is not null) _losses.AddUnverified(codec.Type);
        json = ContentOf(json);

        return json.ValueKind switch
        {
            JsonValueKind.Array =>
                new JsonArray([.. json.EnumerateArray().Select((element, i) => Translate(element, codec?.Child(json, null), at.Below($"{i}")))]),
            JsonValueKind.Object when codec is CollectionCodec => TranslateDictionary(json, codec, at),
            JsonValueKind.Object when codec is ReferenceCodec => TranslateReference(json, codec.Type),
            JsonValueKind.Object when codec is SurrogateCodec =>
                throw new InvalidDataException($"Orleans stored a {TypeNames.Display(codec.Type)} as an object; give its member a JsonConverter"),
            JsonValueKind.Object => TranslateObject(json, id, codec as ObjectCodec, at.Depth),
            _ => TranslateScalar(json, codec, at),
        };
    }

    JsonValue TranslateReference(JsonElement json, Type contract)
    {
        var address = _references.Translate(json, contract);
        Count(address.Length);
        return JsonValue.Create(address);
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
        var result = new JsonObject();
        var contract = codec?.ContractOf(depth == 0 ? codec.Type : _types.TypeOf(codec.Type, TextOf(json, "$type")));
        if (contract?.Type != codec?.Type) result[Metadata.Type] = OrleansTypes.NamesOf(codec!.Type).NameOf(contract!.Type);
        if (contract is not null && id is not null && _shared.Contains(id)) result[Metadata.Shared] = id;
        var members = contract is null ? [] : OrleansMembers.Of(contract).Match([.. DataOf(json).Select(property => property.Name)]);
        _enclosing.Add(id);
        foreach (var property in DataOf(json))
        {
            var isKept = members.TryGetValue(property.Name, out var member) ? member is not null : KeepsUnknown(contract, property);
            if (!isKept) continue;
            var (name, at) = (member?.Name ?? property.Name, new Location([], "", depth + 1));
            Count(name.Length);
            result[name] = Translate(property.Value, member?.Codec, at);
            if (at.Notes.Count > 0) result[name + Metadata.NotesSuffix] = at.Notes;
        }

        _enclosing.RemoveAt(_enclosing.Count - 1);
        if (contract is not null) AddOmitted(contract, result);
        return result;
    }

    /// <summary>Reports a property without a member, and returns whether the state can preserve it.</summary>
    bool KeepsUnknown(ObjectContract? contract, JsonProperty property)
    {
        if (contract is null) return true;
        var canBeKept = contract.IndexOf(property.Name) == ObjectContract.Unknown;
        var isReadable = canBeKept && contract.ExtensionData is not null;
        if (!isReadable && property.Value.ValueKind != JsonValueKind.Null) _losses.AddUnknown(contract.Type, property.Name, canBeKept);
        return canBeKept;
    }

    /// <summary>Orleans omits a member that has its default value, even if it is required or has an initializer.</summary>
    void AddOmitted(ObjectContract contract, JsonObject result)
    {
        var initialized = OrleansMembers.Of(contract).Initialized;
        foreach (var member in contract.Members.Where(member => !result.ContainsKey(member.Name)))
        {
            if (member.IsRequired || (initialized.Contains(member) && _losses.ResetsOmitted(contract.Type, member)))
                result[member.Name] = JsonSerializer.SerializeToNode(OrleansMembers.OmittedValueOf(member), _catalog.Options);
        }
    }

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
