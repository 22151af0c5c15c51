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

    /// <summary>Returns whether a value is plain and has no computed properties, so that writing it cannot change it.</summary>
    public bool IsPlainWithoutGetters(Type type, object value) =>
        PlanOf(type) is { HasGetters: false } plan && plan.SameRoot(value, value, new WalkFindings());

    /// <summary>Writes a value without copying it. Returns null unless the value is plain and has no computed properties.</summary>
    public byte[]? TryWrite(Type type, object? value)
    {
        if (PlanOf(type) is not { HasGetters: false } plan) return null;
        try
        {
            var walk = new WalkFindings();
            if (!plan.SameRoot(value, value, walk)) return null;
            using var output = JsonOutput.Rent(codecs.WriterOptions);
            var writer = new GraphWriter(codecs, output.Json, walk, null) { Copier = NewCopier(records: false) };
            if (!plan.TryWriteRoot(writer, value)) return null;
            output.Json.Flush();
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
            var writer = new GraphWriter(codecs, output.Json, walk, null) { Copier = NewCopier(records: codecs.Purpose == Purpose.State) };
            if (!plan.TryWriteRoot(writer, copy)) return null;
            if (writer.GettersRun > 0 && !plan.SameRoot(copy, value, new WalkFindings())) return null;
            output.Json.Flush();
            var json = output.ToArray();
            var written = writer.Copier?.Entries is { } entries ? new WrittenObjects(declared, json, entries) : null;
            return new Encoded(type, value, json, walk) { Copy = new Decoded(copy, null) { Plan = plan, Written = written } };
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>Returns null unless the JSON is that of a plain value, with exactly the members of this version.</summary>
    public Decoded? TryDecode(Type type, ReadOnlySpan<byte> bytes)
    {
        if (PlanOf(type) is not { } plan) return null;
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

    WrittenJsonCopier? NewCopier(bool records)
    {
        var earlier = WrittenObjects.Current is { } current && current.Options == declared ? current : null;
        return records || earlier is not null ? new WrittenJsonCopier(earlier, records) : null;
    }

    Plan? PlanOf(Type type) => _plans.GetOrAdd(type, static (type, catalog) => catalog.Create(type), this);

    Plan? Create(Type type)
    {
        try
        {
            return codecs.For(type).CreatePlan(null, MaxLevels);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null; // The contract of a member's type is invalid, which matters only if that member has a value.
        }
    }
}
