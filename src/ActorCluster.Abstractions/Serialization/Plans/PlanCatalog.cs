using System.Collections.Concurrent;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>
/// Serializes the plain values of one <see cref="CodecCatalog"/> with their plans. It reports no errors: the codecs then meet the same fault, and
/// they know its location.
/// </summary>
sealed class PlanCatalog(CodecCatalog codecs, JsonSerializerOptions declared)
{
    /// <summary>A type that is nested more deeply has no plan. That includes every type that is declared recursively.</summary>
    const int MaxLevels = 16;

    readonly ConcurrentDictionary<Type, Plan?> _plans = new();

    /// <summary>Gets the options as the application has declared them.</summary>
    public JsonSerializerOptions Options => declared;

    /// <summary>Gets the objects whose JSON a writer on this thread can copy, or null.</summary>
    public WrittenObjects? Earlier => WrittenObjects.Current is { } current && current.Options == declared ? current : null;

    /// <summary>Returns the plan for a member or an element of a value that is not plain, or null. A scalar gains nothing from one.</summary>
    public static Plan? PlanOfPart(Codec codec, object? initial) =>
        codec.Underlying is ObjectCodec or CollectionCodec ? TryCreate(() => codec, initial) : null;

    /// <summary>Returns whether a value is plain and has no computed properties, so that writing it cannot change it.</summary>
    public bool IsPlainWithoutGetters(Type type, object value) =>
        PlanOf(type) is { HasGetters: false } plan && (JsonOfState(type, value) is not null || plan.SameRoot(value, value));

    /// <summary>Writes a value without copying it. Returns null unless the value is plain and has no computed properties.</summary>
    public byte[]? TryWrite(Type type, object? value)
    {
        if (PlanOf(type) is not { HasGetters: false } plan) return null;
        if (JsonOfState(type, value) is { } stored) return stored;
        try
        {
            if (!plan.SameRoot(value, value)) return null;
            using var output = JsonOutput.Rent(codecs.WriterOptions);
            var writer = new GraphWriter(codecs, output.Json, WalkFindings.Untracked, null) { Copier = NewCopier(records: false) };
            if (!plan.TryWriteRoot(writer, value)) return null;
            return output.ToArray();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>Writes a copy of a value, and returns both. Returns null unless the value is plain.</summary>
    public Encoded? TryEncode(Type type, object? value)
    {
        if (PlanOf(type) is not { } plan) return null;
        try
        {
            var walk = new WalkFindings();
            if (!plan.SameRoot(value, value, walk)) return null;
            // No other code can change the copy, so it equals the JSON even if the value changes meanwhile.
            var copy = plan.CopyRoot(value, NewCopier(records: false));
            using var output = JsonOutput.Rent(codecs.WriterOptions);
            using var copier = NewCopier(records: codecs.Purpose == Purpose.State);
            var writer = new GraphWriter(codecs, output.Json, walk, null) { Copier = copier };
            if (!plan.TryWriteRoot(writer, copy)) return null;
            if (writer.GettersRun > 0 && !plan.SameRoot(copy, value)) return null;
            var json = output.ToArray();
            var written = copier?.Complete(declared, json, root: plan.HasGetters || copy?.GetType() != type ? null : copy);
            return new Encoded(type, value, json, walk) { Copy = new Decoded(copy, null) { Plan = plan, Written = written } };
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>Returns null unless the JSON is that of a plain value, with exactly the members of this version.</summary>
    public Decoded? TryDecode(Type type, ReadOnlySpan<byte> bytes) => PlanOf(type) is { } plan ? TryDecode(plan, bytes) : null;

    /// <inheritdoc cref="TryDecode(Type, ReadOnlySpan{byte})"/>
    public Decoded? TryDecode(Plan plan, ReadOnlySpan<byte> bytes)
    {
        try
        {
            var json = new Utf8JsonReader(bytes, new JsonReaderOptions { MaxDepth = codecs.MaxDepth });
            return json.Read() && plan.TryReadRoot(ref json, out var value) && !json.Read() ? new Decoded(value, null) { Plan = plan } : null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>Returns the JSON of a reply that is the state itself, as a pure getter sees it, or null.</summary>
    byte[]? JsonOfState(Type type, object? value) =>
        Earlier is { Root: { } root } state && root == value && root.GetType() == type ? state.Json : null;

    WrittenJsonCopier? NewCopier(bool records) => records || Earlier is not null ? new WrittenJsonCopier(Earlier, records) : null;

    Plan? PlanOf(Type type) => _plans.GetOrAdd(type, static (type, catalog) => catalog.Create(type), this);

    Plan? Create(Type type) => TryCreate(() => codecs.For(type), initial: null);

    static Plan? TryCreate(Func<Codec> codec, object? initial)
    {
        try
        {
            return codec().CreatePlan(initial, MaxLevels);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null; // The contract of a member's type is invalid, which matters only if that member has a value.
        }
    }
}
