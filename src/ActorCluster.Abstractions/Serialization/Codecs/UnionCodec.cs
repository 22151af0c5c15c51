using System.Reflection;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>The codec of a C# union. Like System.Text.Json, it writes the value of the case alone. A note names the case.</summary>
sealed class UnionCodec(CodecCatalog catalog, Type type, FieldInfo held) : Codec(type)
{
    readonly Case[] _cases = [.. ConstructorsOf(type).Select(constructor => new Case(constructor))];

    /// <summary>A union that is a case of another has the same location, so each level has its own note.</summary>
    readonly string _note = Metadata.CaseNote + new string('+', LevelsBelow(type, limit: 8));

    /// <summary>Returns null unless the type is a union whose only data is its value. Any other union is stored field by field.</summary>
    public static UnionCodec? TryCreate(CodecCatalog catalog, Type type) =>
        IsUnion(type) && ConstructorsOf(type).Any() && MemberDiscovery.DataFields(type) is [var only] && only.FieldType == typeof(object)
            ? new UnionCodec(catalog, type, only)
            : null;

    /// <summary>The attribute is part of .NET 11, and applications for earlier versions declare it themselves.</summary>
    public static bool IsUnion(Type type) =>
        type.CustomAttributes.Any(attribute => attribute.AttributeType.FullName == "System.Runtime.CompilerServices.UnionAttribute");

    public override void Write(GraphWriter writer, object value, object? initial, Origin? origin)
    {
        if (held.GetValue(value) is not { } content)
        {
            writer.Json.WriteNullValue();
            return;
        }

        var chosen = CaseOf(content);
        writer.Note(_note, chosen.Name);
        writer.Write(catalog.For(chosen.Type), content, null, origin?.At(_note).Origin);
    }

    public override object? Read(GraphReader reader, JsonElement json, object? initial)
    {
        var name = reader.Note(_note);
        if (name is null && IsWrittenAsStruct(json)) return new ObjectCodec(catalog, Type, null).Read(reader, json, null);
        var chosen = name is null ? Infer(json) : Named(name);
        return chosen.Constructor.Invoke([reader.ReadChild(new Step(_note), catalog.For(chosen.Type), json, null)]);
    }

    public override object? ReadNull(GraphReader reader, JsonElement json) => CodecCatalog.DefaultOf(Type);

    public override bool Same(GraphComparer comparer, object original, object copy)
    {
        var (content, copied) = (held.GetValue(original), held.GetValue(copy));
        if (content is null) return copied is null || comparer.ValueDiffers();
        return comparer.Same(catalog.For(CaseOf(content).Type), content, copied);
    }

    /// <summary>Returns the codec of the only case that JSON without notes names or fits, or null.</summary>
    public Codec? CaseIn(JsonElement json)
    {
        var named = NameIn(json);
        return Array.FindAll(_cases, one => named is null ? Fits(one, json) : one.Name == named) is [var only] ? catalog.For(only.Type) : null;
    }

    static string? NameIn(JsonElement json) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(Metadata.Type, out var name) ? name.ToString().Split('.')[^1] : null;

    static IEnumerable<ConstructorInfo> ConstructorsOf(Type union) =>
        union.GetConstructors().Where(constructor => constructor.GetParameters().Length == 1);

    static int LevelsBelow(Type union, int limit) => ConstructorsOf(union)
        .Select(constructor => new Case(constructor).Type)
        .Select(inner => limit > 0 && IsUnion(inner) ? 1 + LevelsBelow(inner, limit - 1) : 0)
        .DefaultIfEmpty()
        .Max();

    /// <summary>On .NET 10, earlier releases stored a union of scalars like any struct with an <c>object</c> property.</summary>
    static bool IsWrittenAsStruct(JsonElement json) => json.ValueKind == JsonValueKind.Object
        && (json.TryGetProperty("Value" + Metadata.NotesSuffix, out _) || json.GetRawText() == """{"Value":null}""");

    Case CaseOf(object content) => Array.Find(_cases, one => one.Type == content.GetType())
        ?? Array.Find(_cases, one => one.Type.IsInstanceOfType(content))
        ?? throw new NotSupportedException($"{TypeNames.Display(content.GetType())} is not a case of {TypeNames.Display(Type)}.");

    Case Named(string name) => Array.FindAll(_cases, one => one.Name == name) is [var only] ? only : throw TypeNames.Unknown(Type, name);

    /// <summary>JSON from another writer, such as an HTTP caller, must name its case or fit only one.</summary>
    Case Infer(JsonElement json)
    {
        if (NameIn(json) is { } name) return Named(name);
        if (Array.FindAll(_cases, one => Fits(one, json)) is [var only]) return only;
        var names = string.Join(", ", _cases.Select(one => one.Name));
        throw new JsonException($"the JSON must fit exactly one of the cases {names}. Name the case in the property \"{Metadata.Type}\".");
    }

    /// <summary>Only the outermost level decides, because trying each case of a recursive union would take exponential time.</summary>
    bool Fits(Case one, JsonElement json) => catalog.For(one.Type) switch
    {
        ObjectCodec objects => json.ValueKind == JsonValueKind.Object && objects.ContractIn(json) is { } contract
            && JsonMembers.DataOf(json).All(property => contract.IndexOf(property.Name) != ObjectContract.Unknown),
        DictionaryCodec => json.ValueKind == JsonValueKind.Object,
        SequenceCodec => json.ValueKind == JsonValueKind.Array,
        UnionCodec inner => inner._note.Length < _note.Length && Array.Exists(inner._cases, other => inner.Fits(other, json)),
        _ => CanRead(one.Type, json),
    };

    bool CanRead(Type scalar, JsonElement json)
    {
        try
        {
            return new GraphReader(catalog, null).ReadRoot(scalar, json, null) is not null;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    sealed record Case(ConstructorInfo Constructor)
    {
        public Type Type { get; } = Unwrap(ObjectFactory.TypeOf(Constructor.GetParameters()[0]));

        public string Name => field ??= TypeNames.Display(Type);

        static Type Unwrap(Type declared) => Nullable.GetUnderlyingType(declared) ?? declared;
    }
}
