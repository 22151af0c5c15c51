using System.Buffers.Binary;
using System.Text;
using ActorCluster.Calls.Queries;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>The last change of each of a grain's latest writers, newest first.</summary>
/// <remarks>
/// Every replica updates the list with every turn, so it stays encoded. An entry is the grain's version, the time, the length of the writer's name,
/// and that name. This encoding is part of the storage format.
/// </remarks>
readonly record struct RecentChanges(ReadOnlyMemory<byte> Bytes)
{
    public const int MaxWriterBytes = 512;

    const int TimeOffset = 8, LengthOffset = 16, WriterOffset = 18;

    static readonly ByteString Unknown = ByteString.CopyFromUtf8(ChangeNames.Unknown);

    /// <summary>Gets the version of the newest change, or 0 if none is recorded.</summary>
    public ulong LastVersion => Bytes.IsEmpty ? 0 : BinaryPrimitives.ReadUInt64BigEndian(Bytes.Span);

    /// <exception cref="InvalidDataException">The name of a writer is too long.</exception>
    public static RecentChanges Of(IEnumerable<GrainChange> changes) =>
        changes.Reverse().Aggregate(default(RecentChanges), (list, next) => list.With(Encoding.UTF8.GetBytes(next.By), next.Version, next.AtMs));

    /// <summary>Returns the list of a grain after a change.</summary>
    /// <param name="grain">The grain before the change.</param>
    /// <param name="writer">The writer, which is empty in the logs of release 0.3.0 and earlier. That never starts a list.</param>
    /// <param name="context">The entry that makes the change.</param>
    public static RecentChanges After(in StoredGrain grain, ByteString writer, in ApplyContext context)
    {
        var changes = grain.Changes;
        if (changes.Bytes.IsEmpty && writer.IsEmpty) return changes;

        // A rewind must notice a change that was made after its backup, but before the list began.
        if (changes.Bytes.IsEmpty && grain.Version > 0) changes = changes.With(Unknown.Span, grain.Version, timeMs: 0);
        return changes.With((writer.IsEmpty ? Unknown : writer).Span, context.Index, context.TimeMs);
    }

    /// <summary>Returns the list with a new first entry, which replaces that of the same writer or else the oldest one.</summary>
    public RecentChanges With(ReadOnlySpan<byte> writer, ulong version, ulong timeMs)
    {
        if (writer.Length > MaxWriterBytes) throw new InvalidDataException($"the name of a grain's writer exceeds {MaxWriterBytes} bytes");
        var length = WriterOffset + writer.Length;
        var list = new byte[length + Bytes.Length];
        BinaryPrimitives.WriteUInt64BigEndian(list, version);
        BinaryPrimitives.WriteUInt64BigEndian(list.AsSpan(TimeOffset), timeMs);
        BinaryPrimitives.WriteUInt16BigEndian(list.AsSpan(LengthOffset), (ushort)writer.Length);
        writer.CopyTo(list.AsSpan(WriterOffset));
        var rest = Bytes.Span;
        for (var count = 1; count < ChangeNames.MaxWriters && !rest.IsEmpty;)
        {
            var entry = TakeEntry(ref rest);
            if (entry[WriterOffset..].SequenceEqual(writer)) continue;
            entry.CopyTo(list.AsSpan(length));
            length += entry.Length;
            count++;
        }

        return new(list.AsMemory(0, length));
    }

    public List<GrainChange> ToList()
    {
        var changes = new List<GrainChange>();
        for (var rest = Bytes.Span; !rest.IsEmpty;)
        {
            var entry = TakeEntry(ref rest);
            changes.Add(new GrainChange
            {
                Version = BinaryPrimitives.ReadUInt64BigEndian(entry),
                AtMs = BinaryPrimitives.ReadUInt64BigEndian(entry[TimeOffset..]),
                By = Encoding.UTF8.GetString(entry[WriterOffset..]),
            });
        }

        return changes;
    }

    public bool Equals(RecentChanges other) => Bytes.Span.SequenceEqual(other.Bytes.Span);

    public override int GetHashCode() => Bytes.Length;

    static ReadOnlySpan<byte> TakeEntry(scoped ref ReadOnlySpan<byte> rest)
    {
        var entry = rest[..(WriterOffset + BinaryPrimitives.ReadUInt16BigEndian(rest[LengthOffset..]))];
        rest = rest[entry.Length..];
        return entry;
    }
}
