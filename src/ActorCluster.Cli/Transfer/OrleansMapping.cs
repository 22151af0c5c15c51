using System.Buffers.Binary;
using System.Globalization;

namespace ActorCluster.Cli.Transfer;

/// <summary>The type of a grain's key in Orleans. Its table does not record it.</summary>
enum OrleansKey
{
    Guid,
    Integer,

    /// <summary>A string. One that Orleans stored as a number is rejected, because its spelling is lost.</summary>
    String,

    /// <summary>A string. One that Orleans stored as a number has lowercase letters and no leading zeros.</summary>
    Lowercase,

    /// <summary>A string. One that Orleans stored as a number has uppercase letters and no leading zeros.</summary>
    Uppercase,
}

/// <summary>Selects the rows of one grain type, and names the kind that they become.</summary>
/// <param name="Source">The state's name, the state's class, or both with a slash between them.</param>
/// <param name="Kind">The kind.</param>
/// <param name="Key">The type of the keys.</param>
sealed record OrleansMapping(string Source, string Kind, OrleansKey Key)
{
    public const string Shape = "TYPE=KIND:KEY, where KEY is guid, integer, string, lowercase or uppercase";

    public static OrleansMapping? Parse(string text) =>
        (text.LastIndexOf('='), text.LastIndexOf(':')) is ( > 0 and var equals, var colon) && colon > equals + 1
        && text[(colon + 1)..] is var name && name.All(char.IsAsciiLetter) && Enum.TryParse<OrleansKey>(name, ignoreCase: true, out var key)
            ? new OrleansMapping(text[..equals], text[(equals + 1)..colon], key)
            : null;

    public bool Selects(OrleansRow row) => Source == row.StateName || Source == row.StateClass || Source == row.Type;

    /// <summary>
    /// Returns the identity of a row's grain. Orleans stores any key that parses as a Guid or as a hexadecimal number in the two numeric columns,
    /// even if the grain has string keys.
    /// </summary>
    /// <exception cref="FormatException">The key is not of this type, or it is ambiguous.</exception>
    public string IdentityOf(OrleansRow row)
    {
        var extension = row.Extension is null ? "" : $"+{row.Extension}";
        if (Key == OrleansKey.Guid) return GuidOf(row) + extension;
        if (Key == OrleansKey.Integer)
        {
            return row.N0 == 0
                ? row.N1.ToString(CultureInfo.InvariantCulture) + extension
                : throw new FormatException($"{row.Type} has the key {GuidOf(row)}, which is not an integer; map it with :guid");
        }

        if (row is { N0: 0, N1: 0, Extension: { } text }) return text;
        var digits = row.N0 == 0 ? row.N1.ToString("x", CultureInfo.InvariantCulture) : GuidOf(row);
        return Key switch
        {
            OrleansKey.Lowercase => digits + extension,
            OrleansKey.Uppercase => digits.ToUpperInvariant() + extension,
            _ => throw new FormatException(
                $"Orleans stored the key '{digits}{extension}' of {row.Type} as a number, which loses its letter case and leading zeros. "
                + "Map it with :lowercase or :uppercase if the keys are strings, and otherwise with :guid or :integer"),
        };
    }

    static string GuidOf(OrleansRow row)
    {
        Span<byte> bytes = stackalloc byte[2 * sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, row.N0);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[sizeof(long)..], row.N1);
        return new Guid(bytes).ToString("N");
    }
}
