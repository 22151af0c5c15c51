using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.Links.Access;

/// <summary>
/// A caller's credential: the SHA-256 hash of its token. The cluster never stores the token itself. A token has 256 random bits and cannot be
/// brute-forced, so a slow hash would add no protection.
/// </summary>
readonly record struct Credential(ulong A, ulong B, ulong C, ulong D)
{
    /// <summary>The maximum length of a cluster token.</summary>
    public const int MaxLength = 256;

    /// <summary>The maximum length of an external issuer's token. A request's headers are limited to 32 KiB.</summary>
    public const int MaxIssuedLength = 8192;

    public const int HashBytes = SHA256.HashSizeInBytes;

    const string Scheme = "Bearer ";

    /// <summary>The prefix by which users and secret scanners recognize a token.</summary>
    internal const string Prefix = "actk_";

    /// <summary>Separates a token from the fingerprint of its cluster's authority, which is not secret and not hashed.</summary>
    const char BeforeAuthority = '.';

    /// <summary>The prefix of every JSON Web Token: <c>{"</c> in base64url.</summary>
    const string IssuedPrefix = "eyJ";

    /// <summary>Gets the token's text if it is a JSON Web Token, which must be parsed to identify the caller; otherwise, null.</summary>
    public string? Issued { get; private init; }

    /// <summary>Gets a value that indicates whether the caller presented no token.</summary>
    public bool IsNone => this == default;

    /// <summary>Generates a random token.</summary>
    public static string NewToken() => Prefix + Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(HashBytes));

    /// <summary>Appends the fingerprint by which the holder of a token verifies the nodes, unless it is empty.</summary>
    internal static string WithAuthority(string token, string fingerprint) => fingerprint.Length == 0 ? token : token + BeforeAuthority + fingerprint;

    /// <summary>Returns the fingerprint that a token ends with, or null if it has none.</summary>
    internal static string? AuthorityIn(string token) => AuthorityAt(token) is >= 0 and var at ? token[(at + 1)..] : null;

    public static Credential Of(ReadOnlySpan<char> token)
    {
        if (token.StartsWith(IssuedPrefix, StringComparison.Ordinal) && token.Count('.') == 2) return OfIssued(token);
        if (token.IsEmpty || token.Length > MaxLength) return default;
        if (AuthorityAt(token) is >= 0 and var at) token = token[..at];
        Span<byte> text = stackalloc byte[3 * MaxLength];
        Span<byte> hash = stackalloc byte[HashBytes];
        SHA256.HashData(text[..Encoding.UTF8.GetBytes(token, text)], hash);
        return FromHash(hash);
    }

    /// <summary>Returns the credential in an <c>Authorization: Bearer …</c> header.</summary>
    public static Credential OfHeader(string? authorization) =>
        authorization is not null && authorization.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            ? Of(authorization.AsSpan(Scheme.Length).Trim())
            : default;

    /// <summary>Returns the token in an <c>Authorization</c> header, or null if it has none.</summary>
    public static string? TokenIn(string authorization) => OfHeader(authorization).IsNone ? null : authorization[Scheme.Length..].Trim();

    /// <summary>Returns the <c>Authorization</c> header value for a token.</summary>
    public static string HeaderOf(string token) => Scheme + token;

    /// <param name="hash">A hash of <see cref="HashBytes"/> bytes. Any other length yields the empty credential.</param>
    public static Credential FromHash(ReadOnlySpan<byte> hash) => hash.Length != HashBytes ? default : new(
        BinaryPrimitives.ReadUInt64LittleEndian(hash), BinaryPrimitives.ReadUInt64LittleEndian(hash[8..]),
        BinaryPrimitives.ReadUInt64LittleEndian(hash[16..]), BinaryPrimitives.ReadUInt64LittleEndian(hash[24..]));

    public byte[] ToHash()
    {
        var hash = new byte[HashBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(hash, A);
        BinaryPrimitives.WriteUInt64LittleEndian(hash.AsSpan(8), B);
        BinaryPrimitives.WriteUInt64LittleEndian(hash.AsSpan(16), C);
        BinaryPrimitives.WriteUInt64LittleEndian(hash.AsSpan(24), D);
        return hash;
    }

    public bool Equals(Credential other) => (A, B, C, D) == (other.A, other.B, other.C, other.D);

    public override int GetHashCode() => A.GetHashCode();

    public override string ToString() => IsNone ? "no token" : "a token";

    static int AuthorityAt(ReadOnlySpan<char> token) => token.StartsWith(Prefix, StringComparison.Ordinal) ? token.IndexOf(BeforeAuthority) : -1;

    static Credential OfIssued(ReadOnlySpan<char> token)
    {
        if (token.Length > MaxIssuedLength) return default;
        var text = ArrayPool<byte>.Shared.Rent(3 * token.Length);
        Span<byte> hash = stackalloc byte[HashBytes];
        SHA256.HashData(text.AsSpan(0, Encoding.UTF8.GetBytes(token, text)), hash);
        ArrayPool<byte>.Shared.Return(text, clearArray: true);
        return FromHash(hash) with { Issued = token.ToString() };
    }
}
