using ActorCluster.Calls;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>When each identity was last erased from each kind and topic. A split copies the times, and a merge keeps the later ones.</summary>
sealed class ErasureTimes(IRowStore rows)
{
    const byte Prefix = 18;
    const int TimesPerChunk = 1_024;

    long _lastTicks = TicksOf(rows, ByteString.Empty) ?? 0;

    /// <summary>Gets the time of the partition's last erasure, or 0. Any thread may read it.</summary>
    public long LastTicks => Volatile.Read(ref _lastTicks);

    /// <summary>Returns the time of an erasure, or null if there was none. The name is that of <see cref="ErasureRules.DigestOf"/>.</summary>
    public static long? Find(IRowReader rows, string name, string identity) => TicksOf(rows, ErasureRules.DigestOf(name, identity));

    public static IEnumerable<GrainStates> Chunks(IRowReader rows) =>
        Read(rows).Chunk(TimesPerChunk).Select(some => new GrainStates { ErasureTimes = { some } });

    public static Row RowOf(ErasureTime time) => new(KeyOf(time.Digest), time.ToByteString());

    public static void Unite(IRowStore united, IRowReader half)
    {
        foreach (var time in Read(half).Where(time => time.Ticks > (TicksOf(united, time.Digest) ?? 0))) Write(united, time);
    }

    /// <inheritdoc cref="Find(IRowReader, string, string)"/>
    public long? Find(string name, string identity) => Find(rows, name, identity);

    /// <summary>A time also replaces a later one, so the next erasure corrects the effect of a clock that was ahead.</summary>
    public void Set(ErasureTime time)
    {
        Write(rows, time);
        Write(rows, new ErasureTime { Ticks = time.Ticks });
        Volatile.Write(ref _lastTicks, time.Ticks);
    }

    static IEnumerable<ErasureTime> Read(IRowReader rows) => rows.Read([Prefix], [Prefix + 1]).Select(row => ErasureTime.Parser.ParseFrom(row.Value));

    static void Write(IRowStore rows, ErasureTime time) => rows.Set(KeyOf(time.Digest), time.ToByteString());

    static long? TicksOf(IRowReader rows, ByteString digest) =>
        rows.TryGet(KeyOf(digest), out var row) ? ErasureTime.Parser.ParseFrom(row).Ticks : null;

    static byte[] KeyOf(ByteString digest) => [Prefix, .. digest.Span];
}
