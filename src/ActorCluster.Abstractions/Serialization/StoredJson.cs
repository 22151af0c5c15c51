using System.Buffers;
using System.Runtime.InteropServices;

namespace ActorCluster.Serialization;

/// <summary>A view of some JSON that omits its computed properties.</summary>
/// <param name="json">The JSON.</param>
/// <param name="computed">The positions of those properties, in order, or null if it has none.</param>
sealed class StoredJson(byte[] json, List<Range>? computed)
{
    /// <summary>Gets the JSON including those properties.</summary>
    public byte[] Whole => json;

    public bool Matches(StoredJson other)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(json.Length + other.Whole.Length);
        var isSame = BytesIn(buffer).SequenceEqual(other.BytesIn(buffer.AsSpan(json.Length)));
        ArrayPool<byte>.Shared.Return(buffer);
        return isSame;
    }

    public byte[] ToArray() => computed is null ? json : BytesIn(new byte[json.Length]).ToArray();

    ReadOnlySpan<byte> BytesIn(Span<byte> buffer)
    {
        if (computed is null) return json;
        var read = 0;
        var written = 0;
        foreach (var property in CollectionsMarshal.AsSpan(computed))
        {
            var stored = json.AsSpan(read, Math.Max(0, property.Start.Value - read));
            stored.CopyTo(buffer[written..]);
            written += stored.Length;
            read = property.End.Value;
        }

        json.AsSpan(read).CopyTo(buffer[written..]);
        return buffer[..(written + json.Length - read)];
    }
}
