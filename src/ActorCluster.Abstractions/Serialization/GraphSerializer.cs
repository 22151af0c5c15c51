using System.Buffers;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>What a value is serialized for.</summary>
enum Purpose
{
    /// <summary>An argument or a reply. Unknown properties are reported, but not preserved.</summary>
    Message,

    /// <summary>A grain's state. Unknown properties are preserved.</summary>
    State,

    /// <summary>A table item. Unknown properties are preserved, and the table omits members that are null or empty sets.</summary>
    TableItem,
}

/// <summary>
/// Converts object graphs to JSON and back without loss, or throws. Names, converters and attributes come from the contracts of System.Text.Json. The
/// JSON is what <see cref="JsonSerializer"/> writes, plus the members that it skips and the metadata that <see cref="Metadata"/> describes.
/// </summary>
/// <remarks>
/// <see cref="JsonSerializer"/> does not walk the graph itself, because a contract cannot express the comparer of a collection, and because its own
/// format for references cannot be read by a program that does not expect it.
/// </remarks>
sealed class GraphSerializer(JsonSerializerOptions options, Purpose purpose)
{
    [ThreadStatic]
    static int _decoding;

    CodecCatalog _catalog = new(options, purpose);

    /// <summary>Gets whether this thread is reading a value that can contain grain references.</summary>
    public static bool IsDecoding => _decoding > 0;

    /// <summary>Gets whether plain values use a <see cref="Plan"/>. Table items do not, because a table does not return the same JSON.</summary>
    public bool UsesPlans { get; init; } = purpose != Purpose.TableItem;

    /// <summary>Gets the codecs for the types as they are now. Hot reload and a registered converter replace the catalog.</summary>
    public CodecCatalog Catalog => _catalog.IsCurrent ? _catalog : _catalog = new(options, purpose);

    /// <summary>Serializes a value and verifies that it can be read back.</summary>
    /// <exception cref="NotSupportedException">The value does not round-trip. The message names the member and the fix.</exception>
    public byte[] Write(Type type, object? value)
    {
        if (IsPrimitive(type) && PrimitiveJson.TryWrite(value) is { } json) return json;
        if (UsesPlans && Catalog.Plans.TryWrite(type, value) is { } plain) return plain;
        var encoded = Encode(type, value);
        Verify(encoded, encoded.Json);
        return encoded.Json;
    }

    /// <summary>Deserializes a value.</summary>
    /// <exception cref="JsonException">The JSON is malformed or does not fit the type.</exception>
    public object? Read(Type type, ReadOnlyMemory<byte> json) => Decode(type, json).Value;

    /// <summary>Serializes a value without verifying it.</summary>
    /// <param name="type">The declared type.</param>
    /// <param name="value">The value.</param>
    /// <param name="unknown">The unknown properties that were read with the value, or with the value that it replaces.</param>
    /// <param name="isOutputOnly">Whether the JSON is never read back as this type, so that <c>object</c> members may hold anything.</param>
    /// <param name="isItem">Whether the value belongs to a durable collection, in which a new object inherits no unknown properties.</param>
    /// <exception cref="NotSupportedException">The value cannot be serialized.</exception>
    public Encoded Encode(Type type, object? value, UnknownProperties? unknown = null, bool isOutputOnly = false, bool isItem = false)
    {
        var catalog = Catalog;
        if (UsesPlans && unknown is null && !isOutputOnly && catalog.Plans.TryEncode(type, value) is { } planned) return planned;
        var walk = new WalkFindings { IsOutputOnly = isOutputOnly, Unknown = unknown };
        var encoded = Pass(catalog, type, value, walk, null);
        walk.Complete(keepsObjects: true);
        walk.Views?.Check(type, walk.Seen);
        if (encoded is not null) return encoded;

        walk.Computed = null;
        using var read = unknown is null ? null : new ReadObjects(unknown, walk.Objects);
        return Pass(catalog, type, value, walk, read is null ? null : new OriginMatcher(read, isState: !isItem))!;
    }

    /// <summary>Deserializes a value and collects its unknown properties.</summary>
    /// <param name="type">The declared type.</param>
    /// <param name="json">The JSON.</param>
    /// <param name="outline">Its outline, or null.</param>
    /// <exception cref="JsonException">The JSON is malformed or does not fit the type.</exception>
    public Decoded Decode(Type type, ReadOnlyMemory<byte> json, Outline? outline = null)
    {
        if (IsPrimitive(type) && PrimitiveJson.TryRead(type, json.Span) is { } primitive) return new(primitive, null);
        var catalog = Catalog;
        using var trailer = WhitespaceTrailer.Read(json.Span);
        if (UsesPlans && outline is null && trailer is null && catalog.Plans.TryDecode(type, json.Span) is { } planned) return planned;
        _decoding++;
        try
        {
            return (outline is null ? null : TryDecode(catalog, type, outline, trailer)) ?? DecodeGraph(catalog, type, json, trailer);
        }
        finally
        {
            _decoding--;
        }
    }

    static Decoded? TryDecode(CodecCatalog catalog, Type type, Outline outline, JsonDocument? trailer)
    {
        try
        {
            using var document = JsonDocument.Parse(outline.Json, catalog.DocumentOptions);
            var unknown = outline.TypesWithUnknown is { } types ? new UnknownProperties { Types = [.. types] } : null;
            var reader = new GraphReader(catalog, unknown) { Parts = new PartReader(catalog, outline, unknown: null) };
            var value = reader.ReadRoot(type, document.RootElement, trailer?.RootElement);
            unknown?.Copied?.Complete();
            if (!reader.Parts.HasCopiedAll || reader.FoundUnknown != (unknown is not null)) return null;
            return new Decoded(value, unknown) { Renamed = reader.Renamed, Generated = reader.Generated, Outline = outline };
        }
        catch (JsonException)
        {
            return null; // The whole JSON decides whether that is an error.
        }
    }

    Decoded DecodeGraph(CodecCatalog catalog, Type type, ReadOnlyMemory<byte> json, JsonDocument? trailer)
    {
        using var document = JsonDocument.Parse(json, catalog.DocumentOptions);
        var reader = NewReader(catalog, unknown: null);
        var value = reader.ReadRoot(type, document.RootElement, trailer?.RootElement);
        var decoded = new Decoded(value, null) { Renamed = reader.Renamed, Dropped = reader.Dropped, Generated = reader.Generated };
        if (!reader.FoundUnknown || purpose == Purpose.Message) return decoded;

        // Recording where every object came from is expensive, so only documents with unknown properties pay for it.
        var unknown = new UnknownProperties { Types = reader.TypesWithUnknown };
        value = NewReader(catalog, unknown).ReadRoot(type, document.RootElement, trailer?.RootElement);
        return decoded with { Value = value, Unknown = unknown };
    }

    /// <summary>Reads a serialized value back and compares the two object graphs, unless a plan has already copied it.</summary>
    /// <param name="encoded">The result of <see cref="Encode"/>.</param>
    /// <param name="stored">The JSON that a later reader will get.</param>
    /// <param name="previous">Returns a new copy of the value that this one replaces, against which stale caches are recognized.</param>
    /// <returns>The copy that was read.</returns>
    /// <exception cref="NotSupportedException">The JSON cannot be read, or the copy differs.</exception>
    public Decoded Verify(Encoded encoded, ReadOnlyMemory<byte> stored, Func<object?>? previous = null)
    {
        if (encoded.Copy is { } planned) return planned;
        var outline = stored.Span == encoded.Json ? encoded.Outline : null;
        Decoded copy;
        try
        {
            copy = Decode(encoded.Type, stored, outline);
        }
        catch (JsonException e)
        {
            throw new NotSupportedException($"{TypeNames.Display(encoded.Type)} cannot be read back after it was serialized. {e.Message}", e);
        }

        var comparer = new GraphComparer(Catalog, encoded.Findings) { Previous = previous, Parts = outline?.Parts ?? [] };
        comparer.Require(encoded.Type, encoded.Value, copy.Value);
        if (comparer.HasFilledCaches) copy = Decode(encoded.Type, stored, outline);
        return copy with { Written = encoded.Written };
    }

    /// <summary>Returns whether two values differ at most in private fields that no public member shows, such as a cache.</summary>
    public bool HaveSamePublicMembers(Type type, object? first, object? second)
    {
        try
        {
            return PublicView.AreSame(Catalog, type, first, second);
        }
        catch (NotSupportedException)
        {
            return false; // One of them has a member that cannot be stored.
        }
    }

    bool IsPrimitive(Type type) => PrimitiveJson.Covers(type) && Catalog.HasDefaultPrimitives;

    GraphReader NewReader(CodecCatalog catalog, UnknownProperties? unknown) =>
        new(catalog, unknown) { Parts = UsesPlans ? new PartReader(catalog, outline: null, unknown) : null };

    /// <summary>Returns null if the graph needs a second pass.</summary>
    Encoded? Pass(CodecCatalog catalog, Type type, object? value, WalkFindings walk, OriginMatcher? origins)
    {
        using var output = JsonOutput.Rent(catalog.WriterOptions);
        using var parts = UsesPlans && !walk.IsOutputOnly ? new PartWriter(catalog, walk) : null;
        var notes = new GraphWriter(catalog, output.Json, walk, origins) { Parts = parts }.WriteRoot(type, value);
        if (walk.NeedsSecondPass) return null;

        output.Json.Flush();
        if (notes is not null && !walk.IsOutputOnly) output.Write(WhitespaceTrailer.Encode(notes));
        return parts?.Complete(type, value, output.Flush()) ?? new Encoded(type, value, output.ToArray(), walk);
    }
}
