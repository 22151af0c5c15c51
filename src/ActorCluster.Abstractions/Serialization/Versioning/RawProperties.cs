using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>The names and the JSON of the unknown properties of one object.</summary>
sealed class RawProperties() : List<KeyValuePair<string, byte[]>>(capacity: 1)
{
    /// <summary>Gets how deeply their values are nested.</summary>
    public int Depth
    {
        get
        {
            var depth = 0;
            foreach (var (_, value) in this)
                if (value is [(byte)'{' or (byte)'[', ..]) depth = Math.Max(depth, MemberWriter.DepthOf(value));
            return depth;
        }
    }

    /// <summary>Gets the name of the first property that is not null and is not a note about another one, or null.</summary>
    public string? FirstWithValue =>
        Find(property => !property.Value.AsSpan().SequenceEqual("null"u8) && !property.Key.EndsWith(Metadata.NotesSuffix, StringComparison.Ordinal))
            .Key;

    public void Write(Utf8JsonWriter json, string? except = null)
    {
        foreach (var (name, value) in this)
        {
            if (name == except) continue;
            json.WritePropertyName(name);
            json.WriteRawValue(value, skipInputValidation: true);
        }
    }
}
