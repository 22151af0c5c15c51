using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>A plain member or element of a value that is not plain as a whole.</summary>
/// <param name="Value">A copy that no application code sees.</param>
/// <param name="Plan">The plan that has written it.</param>
/// <param name="Start">The position of its JSON.</param>
/// <param name="Length">The length of its JSON.</param>
readonly record struct PlainPart(object Value, Plan Plan, int Start, int Length)
{
    /// <summary>Gets the unknown properties of each of its objects, if it is an element in a value that has any. Otherwise, it is null.</summary>
    public RawProperties?[]? Unknown { get; init; }
}

/// <summary>
/// The JSON of a value, in which each plain part is reduced to its brackets. The codecs read it like the whole JSON, and get copies of those parts.
/// So constructors, setters and converters run as they always do, but only what is unusual is parsed. It never changes.
/// </summary>
sealed class Outline
{
    const int Brackets = 2;

    readonly byte[] _whole;

    /// <summary>The position of each part in <see cref="Json"/>.</summary>
    readonly int[] _positions;

    /// <param name="whole">The whole JSON.</param>
    /// <param name="parts">Its parts, in order.</param>
    public Outline(byte[] whole, PlainPart[] parts)
    {
        _whole = whole;
        _positions = new int[parts.Length];
        Parts = parts;
        Json = new byte[whole.Length - parts.Sum(part => part.Length - Brackets)];
        var read = 0;
        var written = 0;
        foreach (var (index, part) in parts.Index())
        {
            var upToBracket = whole.AsSpan(read..(part.Start + 1));
            upToBracket.CopyTo(Json.AsSpan(written));
            written += upToBracket.Length;
            read = part.Start + part.Length - 1;
            _positions[index] = written - 1;
        }

        whole.AsSpan(read).CopyTo(Json.AsSpan(written));
    }

    public byte[] Json { get; }

    public PlainPart[] Parts { get; }

    /// <summary>Gets the <see cref="UnknownProperties.Types"/> with which the value was written, or null if it had no unknown properties.</summary>
    public IReadOnlySet<Type>? TypesWithUnknown { get; init; }

    /// <summary>Returns the index of the part for which a value within <see cref="Json"/> stands, or null.</summary>
    public int? PartAt(JsonElement json)
    {
        var bytes = JsonMarshal.GetRawUtf8Value(json);
        if (bytes.Length != Brackets || !Json.AsSpan().Overlaps(bytes, out var start)) return null;
        return Array.BinarySearch(_positions, start) is >= 0 and var index ? index : null;
    }

    public ReadOnlyMemory<byte> JsonOf(PlainPart part) => _whole.AsMemory(part.Start, part.Length);
}
