using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>
/// Compares the JSON of two occurrences of a shared value. Computed properties do not count, because nothing reads them, and because a getter with
/// a side effect can give each occurrence another result.
/// </summary>
static class Occurrences
{
    public static bool AreIdentical(JsonElement one, JsonElement other) => one.ValueKind == other.ValueKind
        && (one.ValueKind == JsonValueKind.Undefined || JsonMarshal.GetRawUtf8Value(one).SequenceEqual(JsonMarshal.GetRawUtf8Value(other)));

    /// <summary>Compares only the members, because whether an occurrence names its type depends on the type of the member that holds it.</summary>
    public static bool HaveSameMembers(ObjectContract contract, JsonElement one, JsonElement other) =>
        Array.TrueForAll(contract.Members, member => IsComputed(contract, member.Name)
            || (one.TryGetProperty(member.Name, out var first) == other.TryGetProperty(member.Name, out var second)
                && HaveSameData(member.Codec, first, second)));

    public static bool HaveSameData(Codec? codec, JsonElement one, JsonElement other)
    {
        if (AreIdentical(one, other)) return true;
        if (codec is null || one.ValueKind != other.ValueKind) return false;
        return one.ValueKind switch
        {
            JsonValueKind.Array => HaveSameElements(codec.Child(one, name: null), one, other),
            JsonValueKind.Object => HaveSameProperties(codec, one, other),
            _ => false,
        };
    }

    static bool HaveSameElements(Codec? element, JsonElement one, JsonElement other) => one.GetArrayLength() == other.GetArrayLength()
        && one.EnumerateArray().Zip(other.EnumerateArray()).All(pair => HaveSameData(element, pair.First, pair.Second));

    static bool HaveSameProperties(Codec codec, JsonElement one, JsonElement other)
    {
        var contract = (codec.Underlying as ObjectCodec)?.ContractIn(one);
        var (first, second) = (DataOf(one), DataOf(other));
        return first.Count == second.Count && first.Zip(second).All(pair =>
            pair.First.NameEquals(pair.Second.Name) && HaveSameData(codec.Child(one, pair.First.Name), pair.First.Value, pair.Second.Value));

        List<JsonProperty> DataOf(JsonElement json) =>
            [.. json.EnumerateObject().Where(property => contract is null || !IsComputed(contract, property.Name))];
    }

    static bool IsComputed(ObjectContract contract, string name) =>
        contract.IndexOf(name) is var index and >= 0 && contract.Members[index].Set is null && !contract.Factory.Parameters.Contains(index);
}
