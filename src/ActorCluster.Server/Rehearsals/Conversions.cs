using System.Reflection;
using System.Text.Json;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Rehearsals;

/// <summary>Finds the stored values that a build reads as other ones, by comparing their JSON with what it would store again.</summary>
sealed class Conversions
{
    readonly HashSet<(RehearsalOutcome, string)> _found = [];

    public static IEnumerable<(RehearsalOutcome Outcome, string Cause)> Of(CodecCatalog catalog, Type type, ByteString stored, ByteString rewritten)
    {
        if (stored.Equals(rewritten)) return [];
        using var before = JsonDocument.Parse(stored.Memory, catalog.DocumentOptions);
        using var after = JsonDocument.Parse(rewritten.Memory, catalog.DocumentOptions);
        var conversions = new Conversions();
        conversions.Compare(catalog.For(type), before.RootElement, after.RootElement, new Place(TypeNames.Display(type), HasCode: false));
        return conversions._found;
    }

    static bool HaveSameElements(JsonElement first, JsonElement second) => Sorted(first).SequenceEqual(Sorted(second), StringComparer.Ordinal);

    static IEnumerable<string> Sorted(JsonElement array) => array.EnumerateArray().Select(each => each.GetRawText()).Order(StringComparer.Ordinal);

    void Compare(Codec? codec, JsonElement before, JsonElement after, Place place)
    {
        if (before.ValueKind == JsonValueKind.Null || JsonElement.DeepEquals(before, after)) return;
        switch (codec?.Underlying, before.ValueKind, after.ValueKind)
        {
            case (ObjectCodec objects, JsonValueKind.Object, JsonValueKind.Object) when objects.ContractIn(before) is { } contract:
                CompareMembers(contract, before, after, place);
                break;
            case (DictionaryCodec entries, JsonValueKind.Object, JsonValueKind.Object):
                foreach (var (first, second) in before.EnumerateObject().Join(after.EnumerateObject(), a => a.Name, b => b.Name, (a, b) => (a, b)))
                    Compare(entries.Child(before, first.Name), first.Value, second.Value, place);
                break;
            case (CollectionCodec, JsonValueKind.Array, JsonValueKind.Array) when after.GetArrayLength() < before.GetArrayLength():
                Add(place, "drops some of the stored elements");
                break;

            // A hashed collection can also stand behind an interface, and its order differs between processes.
            case (CollectionCodec { IsSet: false } elements, JsonValueKind.Array, JsonValueKind.Array) when !HaveSameElements(before, after):
                foreach (var (first, second) in before.EnumerateArray().Zip(after.EnumerateArray()))
                    Compare(elements.Child(before, name: null), first, second, place);
                break;

            // Other texts are spellings of a Guid, an enum or a time. A converter of the application may write another one each time.
            case (ScalarCodec { IsBuiltIn: true } scalar, JsonValueKind.String, JsonValueKind.String) when scalar.Type == typeof(string):
            case (ScalarCodec { IsBuiltIn: true }, JsonValueKind.Number, JsonValueKind.Number):
            case (ScalarCodec { IsBuiltIn: true }, JsonValueKind.True or JsonValueKind.False, _):
            case (_, _, JsonValueKind.Null):
                Add(place, "cannot hold a stored value exactly");
                break;
        }
    }

    void CompareMembers(ObjectContract contract, JsonElement before, JsonElement after, Place owner)
    {
        var hasCode = owner.HasCode || contract.HasCustomSetters || contract.Info?.OnDeserialized is not null;
        foreach (var member in contract.Members)
        {
            // A hash code and the result of a getter that reads the clock differ in the same build.
            if (contract.Hash?.Is(member) == true || !(member.IsStored || member.HasConstantGetter)) continue;
            if (!before.TryGetProperty(member.Utf8Name, out var first) || !after.TryGetProperty(member.Utf8Name, out var second)) continue;
            var isGetter = !member.IsStored || member is { Source: PropertyInfo { CanWrite: false }, FieldName: not null };
            Compare(member.Codec, first, second, new Place(contract.Describe(member), hasCode || isGetter));
        }
    }

    /// <summary>Code may change a value on purpose, as a new formula does, so only its author knows whether that is a loss.</summary>
    void Add(Place place, string loss) => _found.Add(place.HasCode
        ? (RehearsalOutcome.Unchecked, $"The code gives {place.Member} another value than the stored one")
        : (RehearsalOutcome.LosesValue, $"{place.Member} {loss}"));

    /// <summary>The innermost member around a value, and whether an accessor or a callback can change it.</summary>
    readonly record struct Place(string Member, bool HasCode);
}
