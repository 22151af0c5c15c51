using System.Text.Json;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;
using Google.Protobuf;

namespace ActorCluster.Tables.Json;

/// <summary>Reads items in DynamoDB's JSON form, as <see cref="ItemJsonWriter"/> writes it.</summary>
static class ItemJsonReader
{
    /// <exception cref="FormatException">The JSON is not a valid item. The message gives the error and its location.</exception>
    public static Item ReadItem(JsonElement json)
    {
        try
        {
            return Read(json, "item", depth: 0);
        }
        catch (InvalidOperationException e)
        {
            throw new FormatException("an attribute name has an unpaired surrogate or is not valid UTF-8", e);
        }
    }

    static Item Read(JsonElement json, string at, int depth)
    {
        if (json.ValueKind != JsonValueKind.Object) throw new FormatException($"{at} is not a JSON object");
        if (depth > ItemRules.MaxDepth) throw new FormatException($"{at} is deeper than {ItemRules.MaxDepth} levels");
        var attributes = new Dictionary<string, AttributeValue>(StringComparer.Ordinal);
        foreach (var member in json.EnumerateObject())
            if (!attributes.TryAdd(member.Name, ReadValue(member.Value, $"{at}.{member.Name}", depth)))
                throw new FormatException($"{at}.{member.Name} occurs more than once");
        return Items.Of(attributes);
    }

    static AttributeValue ReadValue(JsonElement json, string at, int depth)
    {
        if (json.ValueKind != JsonValueKind.Object || json.GetPropertyCount() != 1)
            throw new FormatException($"{at} must be an object with one member that names its type, such as S");
        var typed = json.EnumerateObject().First();
        try
        {
            return typed.Name switch
            {
                "S" => AttributeValues.Text(TextOf(typed.Value)),
                "N" => AttributeValues.Number(NumberOf(typed.Value)),
                "B" => AttributeValues.Bytes(BytesOf(typed.Value)),
                "BOOL" => AttributeValues.Boolean(typed.Value.GetBoolean()),
                "NULL" => typed.Value.GetBoolean() ? AttributeValues.Null() : throw new FormatException($"{at} has NULL set to false; expected true"),
                "M" => AttributeValues.Map(Read(typed.Value, at, depth + 1)),
                "L" => AttributeValues.List([.. typed.Value.EnumerateArray().Select((v, i) => ReadValue(v, $"{at}[{i}]", depth + 1))]),
                "SS" or "NS" or "BS" when typed.Value.GetArrayLength() == 0 => throw new FormatException($"{at} is an empty set"),
                "SS" => AttributeValues.TextSet(typed.Value.EnumerateArray().Select(TextOf)),
                "NS" => AttributeValues.NumberSet([.. typed.Value.EnumerateArray().Select(NumberOf)]),
                "BS" => AttributeValues.BytesSet([.. typed.Value.EnumerateArray().Select(BytesOf)]),
                _ => throw new FormatException($"{at} has the unknown type {typed.Name}"),
            };
        }
        catch (InvalidOperationException e)
        {
            throw new FormatException($"{at} is not a valid value of type {typed.Name}: {e.Message}", e);
        }

        string TextOf(JsonElement value) => value.GetString() ?? throw new FormatException($"{at} is null; expected a string");

        TableNumber NumberOf(JsonElement value) => TableNumber.TryParse(TextOf(value), out var number) is var problem and not NumberProblem.None
            ? throw new FormatException($"{at}: {NumberProblems.Text(problem, TextOf(value))}")
            : number;

        ByteString BytesOf(JsonElement value) =>
            value.TryGetBytesFromBase64(out var bytes) ? UnsafeByteOperations.UnsafeWrap(bytes) : throw new FormatException($"{at} is not Base64");
    }
}
