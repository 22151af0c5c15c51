using System.Globalization;
using System.Numerics;
using System.Text.Json;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Hosting;

/// <summary>Describes how the serializer reads the top-level members of a type. The same code always has the same description.</summary>
sealed class ValueSchemas(CodecCatalog catalog)
{
    const int MaxInitialLength = 1024;
    const int MaxEnumMembers = 1000;

    static readonly Dictionary<Type, SchemaType> Scalars = new (SchemaType Type, Type[] Members)[]
    {
        (SchemaType.Text, [typeof(string), typeof(char), typeof(Uri), typeof(Version), typeof(byte[])]),
        (SchemaType.Guid, [typeof(Guid)]),
        (SchemaType.Boolean, [typeof(bool)]),
        (SchemaType.Integer, [typeof(sbyte), typeof(byte), typeof(short), typeof(ushort), typeof(int), typeof(uint), typeof(long)]),
        (SchemaType.Number, [typeof(ulong), typeof(Int128), typeof(UInt128), typeof(Half), typeof(float), typeof(double), typeof(decimal)]),
        (SchemaType.Time, [typeof(DateTime), typeof(DateTimeOffset)]),
        (SchemaType.Date, [typeof(DateOnly)]),
        (SchemaType.Duration, [typeof(TimeSpan), typeof(TimeOnly)]),
    }.SelectMany(group => group.Members, (group, member) => KeyValuePair.Create(member, group.Type)).ToDictionary();

    /// <summary>Returns null if only its values can say which members the type has.</summary>
    public ValueSchema? Describe(Type type)
    {
        var codec = catalog.For(type).Underlying;
        if (codec is not ObjectCodec objects)
        {
            var whole = Describe(codec);
            return whole.Type == SchemaType.Unknown || codec is DictionaryCodec ? null : new() { Members = { whole } };
        }

        if (codec.Type.IsAbstract) return null;
        var contract = objects.Contract;
        var members = contract.Members.Where(member => member is { Get: not null, Codec.IsData: true, Name.Length: > 0 });
        return new ValueSchema
        {
            Members = { members.Select(member => Describe(contract, member)) },
            IsOpen = contract.ExtensionData is not null || contract.Info?.PolymorphismOptions is not null,
        };
    }

    /// <summary>Returns whether a member that the JSON lacks is certain to have the value of the prototype after a read.</summary>
    static bool KeepsInitial(ObjectContract contract, StoredMember member)
    {
        if (member is not { IsStored: true, HasInitial: true, IsGenerated: false, IsRequired: false, MayBeLock: false }) return false;

        // A callback, the setter of another member or a constructor can derive the member from stored values.
        var parameters = contract.Factory.Parameters;
        return contract.Info is not ({ OnDeserialized: not null } or { OnDeserializing: not null })
            && !Array.Exists(contract.Members, other => other != member && other is { HasCustomSetter: true, Set: not null })
            && (parameters.Length == 0 || parameters.Contains(Array.IndexOf(contract.Members, member)));
    }

    /// <summary>Omits computed properties and sorts hashed collections, because both can differ between processes.</summary>
    static string Canonical(JsonElement json, Codec? codec)
    {
        if (json.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array)) return json.GetRawText();
        var isObject = json.ValueKind == JsonValueKind.Object;
        var contract = isObject ? (codec?.Underlying as ObjectCodec)?.ContractIn(json) : null;
        var parts = isObject
            ? json.EnumerateObject().Where(property => contract?.IndexOf(property.Name) is not (>= 0 and var i) || contract.Members[i].IsStored)
                .Select(property => $"{JsonSerializer.Serialize(property.Name)}:{Canonical(property.Value, codec?.Child(json, property.Name))}")
            : json.EnumerateArray().Select(element => Canonical(element, codec?.Child(json, null)));
        if (codec?.Underlying is CollectionCodec collection && (isObject || collection.IsSet)) parts = parts.Order(StringComparer.Ordinal);
        return isObject ? $"{{{string.Join(',', parts)}}}" : $"[{string.Join(',', parts)}]";
    }

    /// <summary>The names follow the order of <see cref="MemberReader"/> and <see cref="FieldLocations"/>.</summary>
    MemberSchema Describe(ObjectContract contract, StoredMember member)
    {
        var schema = Describe(member.Codec.Underlying);
        var exposed = member.ExposedName is { } name && contract.IndexOf(name) == ObjectContract.Unknown ? name : null;
        (schema.Name, schema.Field) = (member.Name, member.FieldName ?? "");
        schema.Names.Add(new[] { member.FieldName, member.Name, exposed }.OfType<string>().Distinct());
        schema.FormerNames.Add(member.Aliases.Append(member.FallbackName).OfType<string>());
        var keepsInitial = KeepsInitial(contract, member);
        schema.DependsOnCode = member.HasCustomSetter || !(keepsInitial || member.IsRequired || member.MayBeLock);
        if (keepsInitial && member.Initial is { } initial)
        {
            var json = Canonical(Write(member.Codec, initial, member.Template), member.Codec);
            if (json.Length <= MaxInitialLength) schema.InitialJson = json;
            else schema.DependsOnCode = true;
        }

        return schema;
    }

    MemberSchema Describe(Codec codec) => codec switch
    {
        ScalarCodec when codec.Type.IsEnum => DescribeEnum(codec),
        ScalarCodec { IsBuiltIn: true } => new() { Type = TypeOfScalar(codec) },
        ReferenceCodec => new() { Type = SchemaType.Reference, ReferencedKey = KindSchemas.KeyOf(codec.Type) },
        ObjectCodec or CollectionCodec => new() { Type = SchemaType.Json },
        SurrogateCodec when codec.Type == typeof(BigInteger) => new() { Type = SchemaType.BigInteger },
        _ => new(),
    };

    SchemaType TypeOfScalar(Codec codec)
    {
        var type = Scalars.GetValueOrDefault(codec.Type);
        var isQuoted = type is SchemaType.Integer or SchemaType.Number
            && Write(codec, CodecCatalog.DefaultOf(codec.Type)!).ValueKind != JsonValueKind.Number;
        return isQuoted ? SchemaType.Unknown : type;
    }

    MemberSchema DescribeEnum(Codec codec)
    {
        var values = Enum.GetValues(codec.Type).Cast<Enum>().Distinct().Select(value => (Value: value, Json: Write(codec, value))).ToList();
        var isText = values.Count > 0 && values.TrueForAll(value => value.Json.ValueKind == JsonValueKind.String);
        if (!isText && !values.TrueForAll(value => value.Json.GetRawText() == NumberOf(value.Value))) return new();
        var members = values.Select(value =>
            new EnumSchema { Name = value.Value.ToString(), Number = NumberOf(value.Value), Text = isText ? value.Json.GetString() : "" });
        return new()
        {
            Type = isText ? SchemaType.Text : Scalars[Enum.GetUnderlyingType(codec.Type)],
            EnumMembers = { values.Count <= MaxEnumMembers ? members : [] },
        };

        static string NumberOf(Enum value) => Convert.ToDecimal(value, CultureInfo.InvariantCulture).ToString(CultureInfo.InvariantCulture);
    }

    JsonElement Write(Codec codec, object value, object? template = null)
    {
        using var output = JsonOutput.Rent(catalog.WriterOptions);
        new GraphWriter(catalog, output.Json, new WalkFindings { IsOutputOnly = true }, null).Write(codec, value, template, null);
        return JsonElement.Parse(output.ToArray(), catalog.DocumentOptions);
    }
}
