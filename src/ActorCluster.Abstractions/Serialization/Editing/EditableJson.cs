using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>Converts between the stored JSON of a type and the JSON that an operator reads and writes, in which enums have names.</summary>
sealed class EditableJson(CodecCatalog catalog, Type type)
{
    /// <summary>Replaces the numbers of enums with their names, where they have any.</summary>
    public ReadOnlyMemory<byte> WithEnumNames(ReadOnlyMemory<byte> stored) => ValueWalk.Run(catalog, type, stored, static value =>
        value is { Json.ValueKind: JsonValueKind.Number, Codec: ScalarCodec { IsNumericEnum: true } }
        && Enum.TryParse(value.Codec.Type, value.Json.GetRawText(), out var member) && IsName($"{member}")
            ? $"\"{member}\""
            : null);

    /// <summary>Replaces the names of enums with their numbers, and rejects mistakes that the reader of stored JSON would accept.</summary>
    /// <param name="input">The operator's JSON.</param>
    /// <param name="allowsNull">Returns whether a member may hold null against its declaration.</param>
    /// <param name="nullRemedy">The advice that ends the error about such a null.</param>
    /// <exception cref="JsonException">The JSON is malformed, or a value is invalid.</exception>
    public ReadOnlyMemory<byte> ToStored(ReadOnlyMemory<byte> input, Func<StoredMember, bool> allowsNull, string nullRemedy) =>
        ValueWalk.Run(catalog, type, input, value => value switch
        {
            { Json.ValueKind: JsonValueKind.Null, ForbidsNull: true } when !allowsNull(value.Member!) =>
                throw new FormatException($"is null, but it is declared as a non-nullable {TypeNames.Display(value.Codec.Type)}; {nullRemedy}"),
            { Json.ValueKind: not JsonValueKind.String } => null,
            { Codec: ScalarCodec { IsNumericEnum: true } } => NumberOf(value.Codec.Type, value.Json.GetString()!),
            // System.Text.Json reads a bare number as days.
            { Codec: ScalarCodec<TimeSpan> { IsBuiltIn: true } } when !value.Json.GetString()!.Contains(':', StringComparison.Ordinal) =>
                throw new FormatException("is not a valid duration; expected a text such as 00:00:30 or 7.00:00:00"),
            { Codec: ScalarCodec<DateTimeOffset> { IsBuiltIn: true } } when ScalarCodec.WithoutOffset(value.Json) is { } time => $"\"{time:O}\"",
            _ => null,
        });

    /// <summary>Rejects an unknown property that differs from a missing member only in case or underscores.</summary>
    /// <exception cref="JsonException">The JSON is malformed, or has such a property.</exception>
    public void CheckSpelling(ReadOnlyMemory<byte> input) => ValueWalk.Run(catalog, type, input, static _ => null, checksSpelling: true);

    /// <summary>Returns the members that hold null against their declaration.</summary>
    public HashSet<StoredMember> MembersWithNull(ReadOnlyMemory<byte> stored)
    {
        var members = new HashSet<StoredMember>();
        ValueWalk.Run(catalog, type, stored, value =>
        {
            if (value is { Json.ValueKind: JsonValueKind.Null, ForbidsNull: true }) members.Add(value.Member!);
            return null;
        });
        return members;
    }

    /// <summary>Rejects JSON that lacks a number, or another value type, for which its type has no default.</summary>
    /// <param name="input">The user's JSON.</param>
    /// <param name="replaced">Stored JSON that the input replaces, or null. The members that it lacks may stay missing.</param>
    /// <exception cref="JsonException">The JSON is malformed, or a value is missing.</exception>
    public void CheckComplete(ReadOnlyMemory<byte> input, ReadOnlyMemory<byte>? replaced = null)
    {
        var allowed = new HashSet<StoredMember>();
        if (replaced is { } stored) ValueWalk.Run(catalog, type, stored, static _ => null, Allow);
        ValueWalk.Run(catalog, type, input, static _ => null, allowed.Contains);

        bool Allow(StoredMember member)
        {
            allowed.Add(member);
            return true;
        }
    }

    static bool IsName(string text) => text is [var first, ..] && (char.IsLetter(first) || first == '_');

    static string? NumberOf(Type enumeration, string name)
    {
        if (!IsName(name)) return null;
        if (name.Contains(',', StringComparison.Ordinal) && !enumeration.IsDefined(typeof(FlagsAttribute), inherit: false)) return null;
        var isKnown = Enum.TryParse(enumeration, name, out var member) || Enum.TryParse(enumeration, name, ignoreCase: true, out member);
        return isKnown ? Enum.Format(enumeration, member!, "D") : null;
    }
}
