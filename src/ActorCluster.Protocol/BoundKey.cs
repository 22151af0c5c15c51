using System.Globalization;

namespace ActorCluster.Protocol;

/// <summary>
/// Joins an idempotency key and its caller's principal (<see cref="Principals"/>) into one text. Endpoints pass it on in the place of the key, and
/// partitions store it. The prefix has 37 characters and begins with a control character, so no valid key or ClientRequestToken looks like it.
/// </summary>
static class BoundKey
{
    const string Marker = "\u0001bound-to-principal:";
    const int Digits = 16;

    static readonly int PrefixLength = Marker.Length + Digits + 1;

    /// <summary>Binds a key to a principal. An empty key stays empty, and a key that imitates a bound one cannot choose its principal.</summary>
    public static string Of(string key, ulong principal) => key.Length == 0 || (principal == Principals.None && !IsBound(key))
        ? key
        : string.Create(CultureInfo.InvariantCulture, $"{Marker}{principal:x16}:{key}");

    /// <summary>Returns whether a text has the form of a bound key.</summary>
    public static bool IsBound(ReadOnlySpan<char> text) => TryRead(text, out _);

    /// <summary>Returns the key as its caller wrote it.</summary>
    public static string KeyOf(string text) => IsBound(text) ? text[PrefixLength..] : text;

    /// <summary>Returns the principal, or <see cref="Principals.None"/> if the text is not bound.</summary>
    public static ulong PrincipalOf(string text) => TryRead(text, out var principal) ? principal : Principals.None;

    static bool TryRead(ReadOnlySpan<char> text, out ulong principal)
    {
        principal = Principals.None;
        return text.Length > PrefixLength
            && text.StartsWith(Marker, StringComparison.Ordinal)
            && ulong.TryParse(text.Slice(Marker.Length, Digits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out principal);
    }
}
