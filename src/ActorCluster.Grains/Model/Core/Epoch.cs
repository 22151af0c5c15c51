using System.Globalization;
using System.Runtime.InteropServices;
using ActorCluster.Protocol;

namespace ActorCluster.Grains;

/// <summary>
/// A fencing token that orders the activations of one identity (see docs/internals/grain-engine.md). Epochs are compared field by field and
/// never decrease. A commit with a lower epoch than the stored one is rejected, so a superseded activation cannot change anything. The text form is
/// <c>{generation}.{term}.{activation}</c>.
/// </summary>
/// <param name="Generation">The partition's generation. It rises with every split and merge, and jumps at a restore or a recovery.</param>
/// <param name="Term">The Raft term of the partition's leader.</param>
/// <param name="Activation">The number of the activation within that term.</param>
public readonly record struct Epoch(uint Generation, ulong Term, ulong Activation) : IComparable<Epoch>
{
    /// <summary>An epoch that is lower than that of any activation.</summary>
    public static readonly Epoch None;

    /// <summary>Converts a protobuf message to an epoch. A null message gives <see cref="None"/>.</summary>
    public static Epoch From(Protocol.Grains.Epoch? message) => message is null ? None : new(message.Generation, message.Term, message.Activation);

    /// <summary>Converts the epoch to its protobuf message.</summary>
    public Protocol.Grains.Epoch ToMessage() => new() { Generation = Generation, Term = Term, Activation = Activation };

    /// <summary>Returns a number that is very likely unique to this epoch and another number.</summary>
    internal ulong HashWith(ulong number) => StableHash.Of(MemoryMarshal.AsBytes<ulong>([Generation, Term, Activation, number]));

    /// <summary>Compares two epochs by generation, then by term, and then by activation number.</summary>
    public int CompareTo(Epoch other)
    {
        var order = Generation.CompareTo(other.Generation);
        if (order == 0) order = Term.CompareTo(other.Term);
        return order != 0 ? order : Activation.CompareTo(other.Activation);
    }

    /// <summary>Returns whether the left epoch is older than the right one.</summary>
    public static bool operator <(Epoch left, Epoch right) => left.CompareTo(right) < 0;

    /// <summary>Returns whether the left epoch is newer than the right one.</summary>
    public static bool operator >(Epoch left, Epoch right) => left.CompareTo(right) > 0;

    /// <summary>Returns whether the left epoch is older than or equal to the right one.</summary>
    public static bool operator <=(Epoch left, Epoch right) => left.CompareTo(right) <= 0;

    /// <summary>Returns whether the left epoch is newer than or equal to the right one.</summary>
    public static bool operator >=(Epoch left, Epoch right) => left.CompareTo(right) >= 0;

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Generation}.{Term}.{Activation}");

    /// <summary>Parses the text form <c>{generation}.{term}.{activation}</c>. Returns false if the text is malformed.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out Epoch epoch)
    {
        epoch = default;
        var first = text.IndexOf('.');
        if (first < 0) return false;
        var rest = text[(first + 1)..];
        var second = rest.IndexOf('.');
        if (second < 0) return false;
        const NumberStyles digits = NumberStyles.None;
        var culture = CultureInfo.InvariantCulture;
        if (!uint.TryParse(text[..first], digits, culture, out var generation)
            || !ulong.TryParse(rest[..second], digits, culture, out var term)
            || !ulong.TryParse(rest[(second + 1)..], digits, culture, out var activation)) return false;
        epoch = new Epoch(generation, term, activation);
        return true;
    }
}
