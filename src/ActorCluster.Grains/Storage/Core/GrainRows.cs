using System.Buffers.Binary;
using ActorCluster.Calls;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>Encodes a partition's grain data as rows of bytes. This encoding is part of the storage format and must never change.</summary>
static class GrainRows
{
    public const byte Grains = 1;
    const byte Ticks = 2;
    public const byte Messages = 3;
    const byte Channels = 4;
    public const byte DeadLetters = 7;

    // 9 and 10 belong to CollectionKeys, 11 to 13 to IndexRows, 14 to SurvivorFenceRow, 15 to KeptVersions, 16 and 17 to ErasureLog,
    // 18 to ErasureTimes, and 19 to TopicExpiryMark.

    /// <summary>The size of the length prefix. The value of a grain's row is the length of the metadata, the metadata, and then the state.</summary>
    const int LengthBytes = 4;

    /// <summary>The bit of the length prefix that is set if the state is followed by the grain's index values and their length.</summary>
    const int HasIndexValues = int.MinValue;

    /// <summary>The size of the fixed prefix before the strings in a tick's row key.</summary>
    const int TickBytes = 13;

    /// <summary>
    /// The key of the row that holds the number of the partition's outgoing channels. Without that row, the partition uses its own number.
    /// </summary>
    public static byte[] Channel { get; } = [5];

    /// <summary>The key of the row that exists while the partition's messages and reminders are held until a restore ends.</summary>
    public static byte[] Held { get; } = [6];

    /// <summary>Gets the key of the row that counts the dead letters.</summary>
    public static byte[] DeadLetterTotals { get; } = [8];

    /// <summary>The key range of all grains. It starts at the empty key, so that a full scan keeps nothing in the cache.</summary>
    public static (byte[] From, byte[] To) AllGrains { get; } = ([], [Grains + 1]);

    public static (byte[] From, byte[] To) AllMessages { get; } = ([Messages], [Messages + 1]);

    public static (byte[] From, byte[] To) AllChannels { get; } = ([Channels], [Channels + 1]);

    /// <summary>Returns the row key of a grain. Row keys sort as grain keys do.</summary>
    /// <param name="key">The grain's key, <c>{kind}/{identity}</c>.</param>
    public static byte[] Of(string key)
    {
        var row = new byte[1 + OrderedText.LengthOf(key)];
        row[0] = Grains;
        OrderedText.Write(key, row.AsSpan(1));
        return row;
    }

    public static string KeyOf(byte[] row) => OrderedText.Read(row.AsSpan(1));

    public static ByteString ValueOf(in StoredGrain grain) =>
        UnsafeByteOperations.UnsafeWrap(Encode(grain, static length => GC.AllocateUninitializedArray<byte>(length)));

    /// <summary>Writes the value of a grain's row to an array, which a function provides with at least some length.</summary>
    public static ArraySegment<byte> Encode(in StoredGrain grain, Func<int, byte[]> allocate)
    {
        Span<byte> header = stackalloc byte[GrainRowHeader.MaxBytes];
        header = header[..GrainRowHeader.Write(grain, header)];
        // The reminders and the idle mark are the last fields of the metadata, and protobuf messages concatenate.
        var reminders = grain.Reminders.Encode().Span;
        var idleMark = grain.IdleSinceMs > 0 ? new GrainState { IdleSinceMs = grain.IdleSinceMs }.Serialize().Span : [];
        var known = header.Length + grain.Changes.Bytes.Length;
        var length = known + reminders.Length + idleMark.Length;
        var indexed = grain.IndexValues.Span;
        var trailer = indexed.IsEmpty ? 0 : indexed.Length + LengthBytes;
        var total = LengthBytes + length + grain.State.Length + trailer;
        var value = new ArraySegment<byte>(allocate(total), 0, total);
        BinaryPrimitives.WriteInt32BigEndian(value, indexed.IsEmpty ? length : length | HasIndexValues);
        indexed.CopyTo(value.AsSpan(^trailer));
        if (!indexed.IsEmpty) BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(^LengthBytes), indexed.Length);
        header.CopyTo(value.AsSpan(LengthBytes));
        grain.Changes.Bytes.Span.CopyTo(value.AsSpan(LengthBytes + header.Length));
        reminders.CopyTo(value.AsSpan(LengthBytes + known));
        idleMark.CopyTo(value.AsSpan(LengthBytes + known + reminders.Length));
        grain.State.Span.CopyTo(value.AsSpan(LengthBytes + length));
        return value;
    }

    /// <summary>Decodes the value of a grain's row without copying the state.</summary>
    public static StoredGrain GrainOf(ByteString value)
    {
        var prefix = BinaryPrimitives.ReadInt32BigEndian(value.Span);
        var metadata = value.Memory.Slice(LengthBytes, prefix & ~HasIndexValues);
        var trailer = (prefix & HasIndexValues) == 0 ? 0 : BinaryPrimitives.ReadInt32BigEndian(value.Span[^LengthBytes..]) + LengthBytes;
        var grain = GrainOf(metadata, UnsafeByteOperations.UnsafeWrap(value.Memory[(LengthBytes + metadata.Length)..^trailer]));
        return trailer == 0 ? grain : grain with { IndexValues = UnsafeByteOperations.UnsafeWrap(value.Memory[^trailer..^LengthBytes]) };
    }

    /// <summary>Returns the <see cref="StoredGrain.ConfirmedVersion"/> of a row, and usually decodes only its header.</summary>
    public static ulong ConfirmedVersionOf(ByteString value)
    {
        var metadata = value.Span.Slice(LengthBytes, BinaryPrimitives.ReadInt32BigEndian(value.Span) & ~HasIndexValues);
        // The idle mark would follow the header.
        return GrainRowHeader.Read(metadata, out _, out var version, out _, out _) == metadata.Length ? version : GrainOf(value).ConfirmedVersion;
    }

    static StoredGrain GrainOf(ReadOnlyMemory<byte> metadata, ByteString state)
    {
        var length = GrainRowHeader.Read(metadata.Span, out var epoch, out var version, out var stateVersion, out var changes);
        var grain = new StoredGrain(state, epoch, version) { StateVersion = stateVersion, Changes = new(metadata[changes]) };
        if (length == metadata.Length) return grain;
        if (length > 0 && HasOnlyReminders(metadata.Span[length..])) return grain with { Reminders = ReminderSet.OfEncoded(metadata[length..]) };

        var rest = GrainState.Parser.ParseFrom(metadata.Span[length..]);
        if (length == 0) grain = grain with { Epoch = Epoch.From(rest.Epoch), Version = rest.Version, StateVersion = rest.StateVersion };
        return grain with { IdleSinceMs = rest.IdleSinceMs, Reminders = ReminderSet.Of(rest.Reminders) };
    }

    static bool HasOnlyReminders(ReadOnlySpan<byte> metadata)
    {
        var fields = new WireFields(metadata);
        while (fields.MoveNext())
            if (fields.Number != GrainState.RemindersFieldNumber) return false;
        return fields.Start == metadata.Length;
    }

    /// <summary>Returns the row key of a pending reminder tick. These keys sort by due time.</summary>
    public static byte[] Of(in TickId tick)
    {
        var length = OrderedText.LengthOf(tick.Grain);
        var row = new byte[TickBytes + length + OrderedText.LengthOf(tick.Name)];
        row[0] = Ticks;
        BinaryPrimitives.WriteUInt64BigEndian(row.AsSpan(1), tick.DueMs);
        BinaryPrimitives.WriteInt32BigEndian(row.AsSpan(9), length);
        OrderedText.Write(tick.Grain, row.AsSpan(TickBytes));
        OrderedText.Write(tick.Name, row.AsSpan(TickBytes + length));
        return row;
    }

    public static TickId TickOf(byte[] row)
    {
        var length = BinaryPrimitives.ReadInt32BigEndian(row.AsSpan(9));
        return new TickId(
            BinaryPrimitives.ReadUInt64BigEndian(row.AsSpan(1)),
            OrderedText.Read(row.AsSpan(TickBytes, length)),
            OrderedText.Read(row.AsSpan(TickBytes + length)));
    }

    /// <summary>Returns the key range of the ticks that are due at or after a time.</summary>
    public static (byte[] From, byte[] To) TicksFrom(ulong dueMs)
    {
        var from = new byte[9];
        from[0] = Ticks;
        BinaryPrimitives.WriteUInt64BigEndian(from.AsSpan(1), dueMs);
        return (from, [Ticks + 1]);
    }

    /// <summary>
    /// Returns the row key of a pending message. These keys sort by channel, so messages that a grain sent before a split come before its later ones.
    /// </summary>
    public static byte[] Of(uint channel, uint partition, ulong sequence)
    {
        var row = new byte[17];
        row[0] = Messages;
        BinaryPrimitives.WriteUInt32BigEndian(row.AsSpan(1), channel);
        BinaryPrimitives.WriteUInt32BigEndian(row.AsSpan(5), partition);
        BinaryPrimitives.WriteUInt64BigEndian(row.AsSpan(9), sequence);
        return row;
    }

    /// <summary>Returns the row key of an open channel. The row's value is the next sequence number.</summary>
    /// <param name="partition">The receiving partition.</param>
    public static byte[] ChannelTo(uint partition)
    {
        var row = new byte[5];
        row[0] = Channels;
        BinaryPrimitives.WriteUInt32BigEndian(row.AsSpan(1), partition);
        return row;
    }

    /// <summary>Returns the key of a dead letter. Keys sort as ids do.</summary>
    public static byte[] Of(DeadLetterId id)
    {
        var row = new byte[17];
        row[0] = DeadLetters;
        BinaryPrimitives.WriteUInt64BigEndian(row.AsSpan(1), id.Hash);
        BinaryPrimitives.WriteUInt64BigEndian(row.AsSpan(9), id.Number);
        return row;
    }

    public static DeadLetterId DeadLetterOf(byte[] row) =>
        new(BinaryPrimitives.ReadUInt64BigEndian(row.AsSpan(1)), BinaryPrimitives.ReadUInt64BigEndian(row.AsSpan(9)));

    public static uint PartitionOf(byte[] row) => BinaryPrimitives.ReadUInt32BigEndian(row.AsSpan(1));

    public static ByteString ValueOf(ulong number)
    {
        var value = new byte[8];
        BinaryPrimitives.WriteUInt64BigEndian(value, number);
        return UnsafeByteOperations.UnsafeWrap(value);
    }

    public static ulong NumberOf(ByteString value) => BinaryPrimitives.ReadUInt64BigEndian(value.Span);
}
