using System.Globalization;

namespace ActorCluster;

/// <summary>Converts between keys and identities. A key has exactly one identity, so no other spelling is read as that key.</summary>
public static class GrainKeys
{
    /// <summary>Returns the identity of the grain with a key and an optional key extension.</summary>
    public static string ToIdentity(Guid key, string? keyExtension = null) => Join(key.ToString("N"), keyExtension);

    /// <summary>Returns the identity of the grain with a key and an optional key extension.</summary>
    public static string ToIdentity(long key, string? keyExtension = null) => Join(key.ToString(CultureInfo.InvariantCulture), keyExtension);

    /// <summary>Returns the identity of a grain or a grain reference.</summary>
    public static string GetPrimaryKeyString(this IGrainOrReference grain) => IAddressable.Of(grain).Identity;

    /// <summary>Returns the <see cref="Guid"/> key of a grain or a grain reference.</summary>
    /// <exception cref="FormatException">The identity is not such a key.</exception>
    public static Guid GetPrimaryKey(this IGrainOrReference grain) => grain.GetPrimaryKey(out _);

    /// <summary>Returns the <see cref="Guid"/> key of a grain or a grain reference, and its extension, which is null if it has none.</summary>
    /// <exception cref="FormatException">The identity is not such a key.</exception>
    public static Guid GetPrimaryKey(this IGrainOrReference grain, out string? keyExtension)
    {
        var identity = grain.GetPrimaryKeyString();
        return Guid.TryParseExact(Split(identity, out keyExtension), "N", out var key) && ToIdentity(key, keyExtension) == identity
            ? key
            : throw new FormatException($"The identity '{identity}' is not a Guid key; expected 32 lowercase hexadecimal digits without hyphens.");
    }

    /// <summary>Returns the integer key of a grain or a grain reference.</summary>
    /// <exception cref="FormatException">The identity is not such a key.</exception>
    public static long GetPrimaryKeyLong(this IGrainOrReference grain) => grain.GetPrimaryKeyLong(out _);

    /// <summary>Returns the integer key of a grain or a grain reference, and its extension, which is null if it has none.</summary>
    /// <exception cref="FormatException">The identity is not such a key.</exception>
    public static long GetPrimaryKeyLong(this IGrainOrReference grain, out string? keyExtension)
    {
        var identity = grain.GetPrimaryKeyString();
        return long.TryParse(Split(identity, out keyExtension), CultureInfo.InvariantCulture, out var key)
            && ToIdentity(key, keyExtension) == identity
                ? key
                : throw new FormatException($"The identity '{identity}' is not an integer key; expected a decimal number without leading zeros.");
    }

    // Compiled callers bind to the following overloads. IGrain derives from IGrainOrReference, so no call is ambiguous.

    /// <inheritdoc cref="GetPrimaryKeyString(IGrainOrReference)"/>
    public static string GetPrimaryKeyString(this IGrain grain) => GetPrimaryKeyString((IGrainOrReference)grain);

    /// <inheritdoc cref="GetPrimaryKey(IGrainOrReference)"/>
    public static Guid GetPrimaryKey(this IGrain grain) => GetPrimaryKey((IGrainOrReference)grain);

    /// <inheritdoc cref="GetPrimaryKey(IGrainOrReference, out string)"/>
    public static Guid GetPrimaryKey(this IGrain grain, out string? keyExtension) => GetPrimaryKey((IGrainOrReference)grain, out keyExtension);

    /// <inheritdoc cref="GetPrimaryKeyLong(IGrainOrReference)"/>
    public static long GetPrimaryKeyLong(this IGrain grain) => GetPrimaryKeyLong((IGrainOrReference)grain);

    /// <inheritdoc cref="GetPrimaryKeyLong(IGrainOrReference, out string)"/>
    public static long GetPrimaryKeyLong(this IGrain grain, out string? keyExtension) =>
        GetPrimaryKeyLong((IGrainOrReference)grain, out keyExtension);

    /// <summary>Returns the identity that a grain's key has, if its own identity is another spelling of that key, and otherwise null.</summary>
    internal static string? IntendedIdentity(object grain, string identity) =>
        IdentityOfKey(grain, identity) is { } intended && intended != identity ? intended : null;

    /// <summary>Reads an identity as a key of a grain's class, and returns the identity of that key. Returns null if it is not such a key.</summary>
    internal static string? IdentityOfKey(object grain, string identity)
    {
        string? extension = null;
        var key = grain is IGrainWithGuidCompoundKey or IGrainWithIntegerCompoundKey ? Split(identity, out extension) : identity;
        return grain switch
        {
            // A grain that also has a string key can be meant by any spelling.
            IGrainWithStringKey => identity,
            IGrainWithGuidKey or IGrainWithGuidCompoundKey when Guid.TryParse(key, out var guid) => ToIdentity(guid, extension),
            IGrainWithIntegerKey or IGrainWithIntegerCompoundKey when long.TryParse(key, CultureInfo.InvariantCulture, out var number) =>
                ToIdentity(number, extension),
            IGrainWithGuidKey or IGrainWithGuidCompoundKey or IGrainWithIntegerKey or IGrainWithIntegerCompoundKey => null,
            _ => identity,
        };
    }

    /// <summary>Returns the identity of a <see cref="Guid"/> key, if an identity is another spelling of one, and otherwise null.</summary>
    internal static string? IntendedGuid(string identity) =>
        Guid.TryParse(Split(identity, out var extension), out var guid) && ToIdentity(guid, extension) is var intended && intended != identity
            ? intended
            : null;

    /// <summary>Returns the identity of a key of any type, if an identity is another spelling of one, and otherwise null.</summary>
    internal static string? IntendedKey(string identity) =>
        IntendedGuid(identity) ?? IntendedInteger(identity, identity, null) ?? IntendedInteger(identity, Split(identity, out var rest), rest);

    static string? IntendedInteger(string identity, ReadOnlySpan<char> key, string? extension) =>
        long.TryParse(key, CultureInfo.InvariantCulture, out var number) && ToIdentity(number, extension) is var intended && intended != identity
            ? intended
            : null;

    static string Join(string key, string? extension) => string.IsNullOrEmpty(extension) ? key : $"{key}+{extension}";

    static ReadOnlySpan<char> Split(string identity, out string? extension)
    {
        var plus = identity.IndexOf('+', StringComparison.Ordinal);
        extension = plus < 0 ? null : identity[(plus + 1)..];
        return plus < 0 ? identity : identity.AsSpan(0, plus);
    }
}
