using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Google.Protobuf;

namespace ActorCluster.Serialization;

/// <summary>The codec of a class, a struct or an interface. It determines the concrete type of each value and tracks references.</summary>
/// <param name="catalog">The codecs.</param>
/// <param name="type">The declared type.</param>
/// <param name="info">Its contract, or null if System.Text.Json does not treat it as an object.</param>
sealed class ObjectCodec(CodecCatalog catalog, Type type, JsonTypeInfo? info) : Codec(type)
{
    readonly TypeNames _names = new(type);
    readonly JsonPolymorphismOptions? _listed = info?.PolymorphismOptions;
    readonly ConcurrentDictionary<Type, ObjectCodec> _derived = new();
    readonly bool _isValueType = type.IsValueType;
    Plan? _plan;

    public override bool IsData => !TypeRules.IsFramework(Type) || Type.IsValueType || Type.IsGenericType || LibraryContracts.Covers(Type);

    /// <summary>Gets the contract of the declared type, which must be concrete.</summary>
    public ObjectContract Contract => field ??= new(catalog, Type, info);

    /// <summary>Returns the contract of a value of the declared type or of a derived type.</summary>
    public ObjectContract ContractOf(Type actual) => actual == Type ? Contract : _derived.GetOrAdd(actual, Derive).Contract;

    /// <summary>Returns the contract of the type that JSON names, or of the declared type. Returns null if that type is abstract.</summary>
    public ObjectContract? ContractIn(JsonElement json)
    {
        var actual = json.ValueKind == JsonValueKind.Object && !Type.IsSealed ? NamedType(json) ?? Type : Type;
        return actual.IsAbstract ? null : ContractOf(actual);
    }

    public override void Write(GraphWriter writer, object value, object? initial, Origin? origin)
    {
        var contract = ContractOf(value.GetType());
        var shared = 0;
        if (!_isValueType && (writer.TryWriteAncestor(value) || !writer.Visit(value, contract.IdentityOf(value), out shared))) return;
        origin = writer.Origins?.Match(value, contract, origin);
        writer.StartObject(value);
        WriteType(writer.Json, contract.Type, initial, origin);
        if (contract.StaticNameOf(value) is { } name) writer.Json.WriteString(Metadata.Instance, name);
        else if (shared > 0) writer.Json.WriteNumber(Metadata.Shared, shared);
        MemberWriter.Write(catalog, writer, contract, value, origin);
        origin?.Unknown?.Write(writer.Json, except: _listed?.TypeDiscriminatorPropertyName);
        writer.EndObject();
    }

    public override object? Read(GraphReader reader, JsonElement json, object? initial)
    {
        if (json.ValueKind != JsonValueKind.Object) throw info is null ? new UntypedJsonException(Mismatch(json).Message) : Mismatch(json);
        var contract = ContractOf(ReadType(reader, json, initial));
        var named = StaticInstancesIn(contract, json);
        if (named is [{ IsElement: false } known, ..]) return known.Value;
        var value = MemberReader.Read(catalog, reader, contract, json, _listed?.TypeDiscriminatorPropertyName);
        foreach (var (_, element) in named)
            if (FieldComparer.FindDifference(element, value) is null) return element;
        return value;
    }

    public override bool Same(GraphComparer comparer, object original, object copy)
    {
        if (original.GetType() != copy.GetType())
            return comparer.Differs($"it is read back as {TypeNames.Display(copy.GetType())}. Give it a unique discriminator.");
        var contract = ContractOf(original.GetType());
        if (!_isValueType && comparer.Enter(original, copy, contract.IdentityOf(original)) is { } before) return before;
        return comparer.Leave(original, SameMembers(comparer, contract, original, copy));
    }

    public override Plan? CreatePlan(object? initial, int levels)
    {
        if (levels == 0) return null;
        var namesType = Type.IsAbstract || _listed is not null || (initial is not null && initial.GetType() != Type);
        if (!namesType) return _plan ??= PlainObjects.CreatePlan(Contract, levels, Type.IsSealed ? null : this, label: null);
        return Type.IsValueType ? null : Plan.Create(typeof(DerivedPlan<>), [Type], this, initial, levels, true);
    }

    /// <summary>Returns a JSON object with only the property that names the class of a value, which is empty if the value needs none.</summary>
    public JsonElement LabelOf(Type actual, object? initial)
    {
        using var output = JsonOutput.Rent(catalog.WriterOptions);
        output.Json.WriteStartObject();
        WriteType(output.Json, actual, initial, origin: null);
        output.Json.WriteEndObject();
        return JsonElement.Parse(output.ToArray());
    }

    public override Codec? Child(JsonElement json, string? name)
    {
        if (ContractIn(json) is not { } contract || name is null) return null;
        return contract.IndexOf(name) is var index and >= 0 ? contract.Members[index].Codec : null;
    }

    static bool SameMembers(GraphComparer comparer, ObjectContract contract, object original, object copy)
    {
        foreach (var member in contract.Members)
        {
            if ((!member.IsStored && !member.IsView) || contract.Hash?.Is(member) == true) continue;
            var value = member.Get!(original);
            if (member.IsLock(original, value))
            {
                if (member.Get(copy) is { } other && other.GetType() == value!.GetType() && RebuiltFields.IsRestored(value, other)) continue;
                return comparer.Differs(
                    member.Name, "it holds an object that no constructor creates again. Declare the field as its type, or add [JsonIgnore].");
            }

            if (!member.IsExcluded(original, value) && !comparer.Same(new Step(member.Name), member.Codec, value, member.Get(copy))) return false;
        }

        foreach (var field in contract.RestoredFields)
        {
            if (IsRestored(contract, field, field.GetValue(original), field.GetValue(copy))) continue;
            return comparer.Differs(CompilerNames.SourceName(field), TypeRules.WhyUnsupported(field.FieldType)
                ?? "the field is not stored, and no constructor or setter restores its value. Store it as data, or exclude it with [JsonIgnore].");
        }

        foreach (var field in contract.Rebuilt)
        {
            // A callback may fill a field that a new object lacks, but a Regex that was removed must not come back from its initializer.
            var isCleared = field.FieldType == typeof(Regex) && field.GetValue(original) is null && field.GetValue(copy) is not null
                && contract.Factory.Prototype is { } prototype && field.GetValue(prototype) is not null;
            if (isCleared || !RebuiltFields.IsRestored(field.GetValue(original), field.GetValue(copy)))
                return comparer.Differs(CompilerNames.SourceName(field), RebuiltFields.WhyLost(field));
        }

        if (!comparer.SameSubscriptions(contract.Events, original, copy) || !comparer.SameCaches(contract.Caches, original, copy)) return false;
        return !contract.IsOpaque || (original is IMessage ? original.Equals(copy) : FieldComparer.FindDifference(original, copy) is null)
            || comparer.Differs(
                $"the public properties of {TypeNames.Display(contract.Type)} do not hold all of its data. Add a JsonConverter for it. "
                + TypeRules.ForeignTypeRemedy);
    }

    static bool IsRestored(ObjectContract contract, FieldInfo field, object? original, object? copy) => original switch
    {
        null => true,
        Delegate function => RebuiltFields.IsSameFunction(function, copy as Delegate),
        _ when TypeRules.IsReplaceable(field.FieldType) && !contract.SeededFields.Contains(field) =>
            copy is not null && RebuiltFields.HasSameInputs(original, copy),
        _ => FieldComparer.FindDifference(original, copy) is null,
    };

    ObjectCodec Derive(Type actual) => catalog.For(actual) switch
    {
        ObjectCodec codec => codec,
        UnsupportedCodec => throw new NotSupportedException(TypeRules.WhyUnsupported(actual) ?? TypeRules.NotData(actual)),
        _ => throw new NotSupportedException(
            $"it is declared as {TypeNames.Display(Type)}, but {TypeNames.Display(actual)} is a collection or has its own converter. "
            + $"Declare it as {TypeNames.Display(actual)}, or add a JsonConverter to {TypeNames.Display(Type)}."),
    };

    static StaticInstance[] StaticInstancesIn(ObjectContract contract, JsonElement json) =>
        contract.StaticInstances.Length > 0 && json.TryGetProperty(Metadata.Instance, out var name) ? Named(contract.StaticInstances, name) : [];

    static StaticInstance[] Named(StaticInstance[] instances, JsonElement name) => Array.FindAll(instances, one => name.ValueEquals(one.Name));

    void WriteType(Utf8JsonWriter json, Type actual, object? initial, Origin? origin)
    {
        if (_listed is not null && TryWriteDiscriminator(json, _listed, actual, origin)) return;
        if (actual != Type || (initial is not null && initial.GetType() != Type)) json.WriteString(Metadata.Type, _names.NameOf(actual));
    }

    /// <summary>Writes the discriminator that an attribute declares, or the unrecognized one that the object was read with.</summary>
    static bool TryWriteDiscriminator(Utf8JsonWriter json, JsonPolymorphismOptions listed, Type actual, Origin? origin)
    {
        var property = listed.TypeDiscriminatorPropertyName;
        var unrecognized = origin?.Unknown?.Find(unknown => unknown.Key == property).Value;
        var declared = listed.DerivedTypes.FirstOrDefault(derived => derived.DerivedType == actual).TypeDiscriminator;
        if (unrecognized is null && declared is null) return false;
        json.WritePropertyName(property);
        if (unrecognized is not null) json.WriteRawValue(unrecognized);
        else if (declared is int number) json.WriteNumberValue(number);
        else json.WriteStringValue((string?)declared);
        return true;
    }

    Type ReadType(GraphReader reader, JsonElement json, object? initial)
    {
        if (Type.IsSealed && _listed is null) return Type;
        if (NamedType(json) is { } named) return named;
        if (_listed is not null)
        {
            foreach (var property in json.EnumerateObject().Where(p => p.NameEquals(_listed.TypeDiscriminatorPropertyName)))
                reader.KeepUnknown(property);
        }

        // Earlier releases did not record the type. The initializer is the only evidence of it.
        var actual = _listed is null && initial is not null ? initial.GetType() : Type;
        return actual.IsAbstract
            ? throw new UntypedJsonException($"{TypeNames.Display(Type)} is abstract. Name the concrete type in the property \"{TypeProperty}\".")
            : actual;
    }

    string TypeProperty => _listed?.TypeDiscriminatorPropertyName ?? Metadata.Type;

    Type? NamedType(JsonElement json) =>
        _listed is not null && json.TryGetProperty(_listed.TypeDiscriminatorPropertyName, out var discriminator) ? ListedType(_listed, discriminator)
        : json.TryGetProperty("~type"u8, out var name) ? _names.Resolve(name.GetString() ?? "")
        : null;

    Type? ListedType(JsonPolymorphismOptions listed, JsonElement discriminator)
    {
        object? key = discriminator.ValueKind == JsonValueKind.Number ? discriminator.GetInt32() : discriminator.GetString();
        if (listed.DerivedTypes.FirstOrDefault(derived => key?.Equals(derived.TypeDiscriminator) == true).DerivedType is { } found) return found;
        return listed.IgnoreUnrecognizedTypeDiscriminators && !Type.IsAbstract ? null : throw TypeNames.Unknown(Type, discriminator.ToString());
    }
}
