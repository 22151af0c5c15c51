using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>Describes a new state as literal bytes and ranges of the applied state, so that a small change makes a small log entry.</summary>
static class StateDelta
{
    /// <summary>The length of the text by which a range is found again. It is long enough to be unique among similar entries.</summary>
    const int AnchorBytes = 96;

    /// <summary>The maximum number of searches, which keeps the cost linear in the size of the state.</summary>
    const int MaxSearches = 256;

    /// <summary>Replaces the state of a command with a delta, if the delta is less than half as large.</summary>
    public static void Shorten(GrainCommand command, ReadOnlySpan<byte> before)
    {
        var after = command.State.Span;
        var suffix = CommonSuffixLength(before, after);
        var middle = after[..^suffix];
        var pieces = command.Pieces;
        var (done, source, searches, literalBytes) = (0, 0, 0, 0);
        for (var skipped = 0; done + skipped + AnchorBytes <= middle.Length && searches++ < MaxSearches;)
        {
            var found = Find(before, middle.Slice(done + skipped, AnchorBytes), source);
            if (found < 0)
            {
                skipped = (2 * skipped) + 16;
                continue;
            }

            var back = CommonSuffixLength(before[..found], middle.Slice(done, skipped));
            var length = back + before[found..].CommonPrefixLength(middle[(done + skipped)..]);
            Add(skipped - back, found - back, length);
            (done, source, skipped) = (done + skipped - back + length, found - back + length, 0);
        }

        if (2 * (literalBytes + middle.Length - done + (12 * pieces.Count)) >= after.Length)
        {
            pieces.Clear();
            return;
        }

        Add(middle.Length - done, before.Length - suffix, suffix);
        command.State = LiteralsOf(pieces.AsSpan(), after, literalBytes);

        void Add(int literal, int offset, int length)
        {
            literalBytes += literal;
            pieces.Add(new StatePiece { LiteralLength = (uint)literal, CopyOffset = (uint)offset, CopyLength = (uint)length });
        }
    }

    /// <summary>Returns the state that a command describes.</summary>
    public static ByteString Expand(GrainCommand command, ReadOnlySpan<byte> before) =>
        command.Pieces.Count == 0 ? command.State : Expand(command, before, new byte[LengthOf(command)]);

    /// <summary>Returns the length of the state that a command with pieces describes.</summary>
    public static int LengthOf(GrainCommand command)
    {
        var length = 0L;
        foreach (var piece in command.Pieces.AsSpan()) length += piece.LiteralLength + (long)piece.CopyLength;
        return checked((int)length);
    }

    /// <summary>Writes the state to the start of a buffer, and returns that part of it.</summary>
    public static ByteString Expand(GrainCommand command, ReadOnlySpan<byte> before, Memory<byte> buffer)
    {
        var after = buffer.Span;
        var literals = command.State.Span;
        foreach (var piece in command.Pieces.AsSpan())
        {
            var (literal, copied) = ((int)piece.LiteralLength, (int)piece.CopyLength);
            literals[..literal].CopyTo(after);
            before.Slice((int)piece.CopyOffset, copied).CopyTo(after[literal..]);
            literals = literals[literal..];
            after = after[(literal + copied)..];
        }

        return UnsafeByteOperations.UnsafeWrap(buffer[..^after.Length]);
    }

    /// <summary>Returns the parts of a state that its pieces do not copy.</summary>
    static ByteString LiteralsOf(ReadOnlySpan<StatePiece> pieces, ReadOnlySpan<byte> state, int length)
    {
        var literals = new byte[length];
        var rest = literals.AsSpan();
        foreach (var piece in pieces)
        {
            var literal = (int)piece.LiteralLength;
            state[..literal].CopyTo(rest);
            rest = rest[literal..];
            state = state[(literal + (int)piece.CopyLength)..];
        }

        return UnsafeByteOperations.UnsafeWrap(literals);
    }

    /// <summary>Searches from the end of the previous range first, because most changes leave the order as it is.</summary>
    static int Find(ReadOnlySpan<byte> text, ReadOnlySpan<byte> anchor, int from) =>
        text[from..].IndexOf(anchor) is >= 0 and var ahead ? from + ahead : text[..Math.Min(text.Length, from + anchor.Length)].IndexOf(anchor);

    static int CommonSuffixLength(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        const int block = 256;
        var (most, length) = (Math.Min(one.Length, other.Length), 0);
        while (length + block <= most && one[^(length + block)..^length].SequenceEqual(other[^(length + block)..^length])) length += block;
        while (length < most && one[^(length + 1)] == other[^(length + 1)]) length++;
        return length;
    }
}
