using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>Compares what the public members of two values show. A change that they do not show is that of a private cache.</summary>
static class PublicView
{
    public static bool AreSame(CodecCatalog catalog, Type type, object? first, object? second)
    {
        var before = Of(catalog, type, first, ComputedValues.WithCodecs);
        var other = Of(catalog, type, second, ComputedValues.WithCodecs);
        if (before.SequenceEqual(other)) return true;

        // A property that depends on the clock differs between two views of the same value too.
        var after = Of(catalog, type, first, ComputedValues.WithCodecs);
        return AreSameWhereStable(Parse(before), Parse(other), Parse(after));

        JsonElement Parse(byte[] json) => JsonElement.Parse(json, catalog.DocumentOptions);
    }

    /// <exception cref="NotSupportedException">The value cannot be serialized.</exception>
    public static byte[] Of(CodecCatalog catalog, Type type, object? value, ComputedValues computed)
    {
        using var output = JsonOutput.Rent(catalog.WriterOptions);
        var walk = new WalkFindings { IsOutputOnly = true };
        new GraphWriter(catalog, output.Json, walk, null) { IsPublicOnly = true, Computed = computed }.WriteRoot(type, value);
        return output.ToArray();
    }

    static bool AreSameWhereStable(JsonElement before, JsonElement other, JsonElement after)
    {
        if (JsonElement.DeepEquals(before, after)) return JsonElement.DeepEquals(before, other);
        var (befores, others, afters) = (PartsOf(before), PartsOf(other), PartsOf(after));
        if (befores.Count != afters.Count) return true;
        return befores.Select(part => part.Name).SequenceEqual(others.Select(part => part.Name), StringComparer.Ordinal)
            && befores.Zip(others, afters).All(parts => AreSameWhereStable(parts.First.Value, parts.Second.Value, parts.Third.Value));
    }

    static List<(string Name, JsonElement Value)> PartsOf(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => [.. json.EnumerateObject().Select(property => (property.Name, property.Value))],
        JsonValueKind.Array => [.. json.EnumerateArray().Select(element => ("", element))],
        _ => [],
    };
}

/// <summary>How the values of computed properties are written.</summary>
enum ComputedValues
{
    /// <summary>They are written as <see cref="JsonSerializer"/> writes their declared type.</summary>
    AsDeclared,

    /// <summary>They include public fields and the members of derived types. Their own computed properties do not, which ends recursion.</summary>
    WithCodecs,
}
