using System.Globalization;
using System.Text;
using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Calls.Transfer;

/// <summary>Converts the stored shapes and keys of durable collections to their exported form and back, without the kind's code.</summary>
static class CollectionShapes
{
    /// <summary>The first byte of the relative key of a collection's description. Its name follows.</summary>
    public const byte InfoKey = 1;

    /// <summary>The first byte of the relative key of an item. Four numbers that identify its collection follow, and then its key.</summary>
    public const byte ItemKey = 2;

    /// <summary>The name of a staged collection is this prefix, the ID of its import, a slash, and its final name.</summary>
    public const string StagedPrefix = "$import/";

    static readonly CultureInfo Culture = CultureInfo.InvariantCulture;
    static readonly string[] TimeFormats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'"];

    static readonly Dictionary<string, KeyText> Keys = new KeyText[]
    {
        Of(text => text, key => key),
        Of(text => long.Parse(text, Culture), key => key.ToString(Culture)),
        Of(text => ulong.Parse(text, Culture), key => key.ToString(Culture)),
        Of(text => Guid.Parse(text), key => key.ToString()),
        Of(text => TimeSpan.ParseExact(text, "c", Culture), key => key.ToString("c", Culture)),
        Of(text => DateOnly.ParseExact(text, "O", Culture), key => key.ToString("O", Culture)),
        Of(text => DateTimeOffset.ParseExact(text, TimeFormats, Culture, DateTimeStyles.AssumeUniversal), key => key.UtcDateTime.ToString("O")),
    }.ToDictionary(key => key.Name, StringComparer.Ordinal);

    public static string ShapeOf(TransferCollection collection) =>
        (collection.KeyType.Length == 0 ? "list or queue of" : $"dictionary of {collection.KeyType} keys and")
        + (collection.IsProtobuf ? " protobuf values" : " JSON values");

    /// <summary>Returns the name of the collection that a row describes, or null for any other row.</summary>
    public static string? NameOf(ByteString relativeKey) => relativeKey.Span is [InfoKey, .. var name] ? OrderedText.Read(name) : null;

    /// <returns>The length of an item's first byte and four numbers, or -1 if the key does not begin with them.</returns>
    public static int ItemsPrefixLength(ReadOnlySpan<byte> relativeKey)
    {
        var numbers = 0;
        for (var i = 1; i < relativeKey.Length && relativeKey[0] == ItemKey; i++)
            if (relativeKey[i] < 0x80 && ++numbers == 4) return i + 1;
        return -1;
    }

    /// <summary>Returns the key of an item as a string, or null for a row that cannot have such a key.</summary>
    public static string? TextKeyOf(ByteString relativeKey) =>
        ItemsPrefixLength(relativeKey.Span) is > 0 and var start && OrderedText.IsValid(relativeKey.Span[start..])
            ? OrderedText.Read(relativeKey.Span[start..])
            : null;

    /// <summary>Returns a collection without items.</summary>
    /// <exception cref="InvalidDataException">An import could not restore the name or the shape.</exception>
    public static TransferCollection Describe(string name, string shape)
    {
        var words = shape.Split(' ');
        var keyType = words is ["dictionary", _, var type, ..] && Keys.ContainsKey(type) ? type : "";
        var collection = new TransferCollection { Name = name, KeyType = keyType, IsProtobuf = words is [.., "protobuf", _] };
        if (!IsUnicode(name)) throw new InvalidDataException("the name of a collection has an unpaired surrogate, so it cannot be exported");
        return ShapeOf(collection) == shape ? collection : throw new InvalidDataException($"collection '{name}' has the unknown shape '{shape}'");
    }

    public static TransferItem ItemOf(string keyType, ReadOnlySpan<byte> key, ByteString value) =>
        keyType.Length == 0 ? new() { Value = value }
        : Keys[keyType].Format(key) is var text && IsUnicode(text) ? new() { KeyText = text, Value = value }
        : new() { KeyBytes = ByteString.CopyFrom(key), Value = value };

    /// <summary>Returns the stored key of an item of a dictionary.</summary>
    /// <exception cref="InvalidDataException">The key or its type is invalid.</exception>
    public static ByteString KeyOf(TransferCollection collection, TransferItem item)
    {
        if (!Keys.TryGetValue(collection.KeyType, out var keys))
            throw new InvalidDataException($"keyType '{collection.KeyType}' is unknown; expected one of {string.Join(", ", Keys.Keys)}");
        try
        {
            var key = UnsafeByteOperations.UnsafeWrap(keys.Parse(item.HasKeyText ? item.KeyText : keys.Format(item.KeyBytes.Span)));
            return item.HasKeyText || key.Equals(item.KeyBytes) ? key : throw new FormatException("The bytes are not the encoding of a key.");
        }
        catch (Exception e) when (e is FormatException or OverflowException or ArgumentException or IndexOutOfRangeException)
        {
            var given = item.HasKeyText ? item.KeyText : item.KeyBytes.ToBase64();
            throw new InvalidDataException($"key '{given}' of collection '{collection.Name}' is not a valid {keys.Name}", e);
        }
    }

    static bool IsUnicode(string text) =>
        !text.AsSpan().ContainsAnyInRange('\ud800', '\udfff') || Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) == text;

    static KeyText Of<T>(Func<string, T> parse, Func<T, string> format) =>
        new(KeyCodec<T>.Instance.Name, text => KeyCodec<T>.Instance.Write(parse(text)), bytes => format(KeyCodec<T>.Instance.Read(bytes)));

    sealed record KeyText(string Name, Func<string, byte[]> Parse, Func<ReadOnlySpan<byte>, string> Format);
}
