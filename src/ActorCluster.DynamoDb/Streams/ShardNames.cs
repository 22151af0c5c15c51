using System.Buffers.Text;
using System.Globalization;
using System.Text;
using ActorCluster.DynamoDb.Http;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.DynamoDb.Streams;

/// <summary>Formats and parses shard ids and sequence numbers.</summary>
static class ShardNames
{
    const string Start = "shardId-";

    /// <summary>The prefix that gives sequence numbers the minimum of 21 digits that clients expect.</summary>
    const string SequenceStart = "1";

    /// <summary>
    /// Returns the id of a shard. An original shard has the id of release 0.2.0. The id of a child begins with the time at which it was opened,
    /// as at Amazon, so it sorts after its parent's.
    /// </summary>
    public static string OfShard(ulong stream, StreamShard shard)
    {
        var child = shard.First == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"{shard.Partition:x8}{shard.First:x16}");
        var check = (uint)StableHash.Of(stream.ToString(CultureInfo.InvariantCulture) + child);
        return string.Create(CultureInfo.InvariantCulture, $"{Start}{(shard.First == 0 ? shard.Partition : shard.OpenedMs):D20}-{check:x8}{child}");
    }

    /// <summary>Returns the shard that an id names, or null if the id does not belong to the stream.</summary>
    public static StreamShard? ShardOf(string id, ulong stream)
    {
        const int originalLength = 37, childLength = originalLength + 24;
        if (id.Length is not (originalLength or childLength)
            || !ulong.TryParse(id.AsSpan(Start.Length, 20), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            return null;
        var shard = id.Length == originalLength
            ? new StreamShard { Partition = (uint)number }
            : new StreamShard { OpenedMs = number, Partition = (uint)Hex(id.AsSpan(originalLength, 8)), First = Hex(id.AsSpan(originalLength + 8)) };
        return id == OfShard(stream, shard) ? shard : null;

        static ulong Hex(ReadOnlySpan<char> text) =>
            ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value) ? value : 0;
    }

    public static string OfPosition(ulong position) => string.Create(CultureInfo.InvariantCulture, $"{SequenceStart}{position:D20}");

    /// <exception cref="ApiException">The text is not a valid sequence number.</exception>
    public static ulong PositionOf(string sequence) =>
        sequence.Length == 21 && sequence.StartsWith(SequenceStart, StringComparison.Ordinal)
            && ulong.TryParse(sequence.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out var position)
                ? position
                : throw ApiException.Validation($"Invalid SequenceNumber: {sequence}");
}

/// <summary>A client's read position in a shard, encoded as a token that the client sends back.</summary>
/// <param name="Table">The table's name.</param>
/// <param name="Id">The table's ID, which distinguishes it from a later table with the same name.</param>
/// <param name="Stream">The stream's id.</param>
/// <param name="Partition">The shard's partition.</param>
/// <param name="First">The shard's first position. It is omitted for an original shard, whose iterators have the format of release 0.2.0.</param>
/// <param name="Position">The first record to read; 0: the oldest there is.</param>
/// <param name="MadeMs">When, in milliseconds since 1970.</param>
sealed record ShardIterator(string Table, ulong Id, ulong Stream, uint Partition, ulong First, ulong Position, ulong MadeMs)
{
    public override string ToString() => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(
        string.Create(CultureInfo.InvariantCulture, $"{Table}/{Id}/{Stream}/{Partition}/{Position}/{MadeMs}{(First == 0 ? "" : $"/{First}")}")));

    /// <exception cref="ApiException">The text is not a valid shard iterator.</exception>
    public static ShardIterator Parse(string text)
    {
        if (Base64Url.IsValid(text)
            && Encoding.UTF8.GetString(Base64Url.DecodeFromChars(text)).Split('/')
                is [var table, var id, var stream, var partition, var position, var made, .. { Length: <= 1 } rest]
            && ulong.TryParse(id, out var i) && ulong.TryParse(stream, out var s) && uint.TryParse(partition, out var p)
                && ulong.TryParse(position, out var at) && ulong.TryParse(made, out var ms)
            && ulong.TryParse(rest.FirstOrDefault("0"), out var first))
        {
            return new ShardIterator(table, i, s, p, first, at, ms);
        }

        throw ApiException.Validation("Invalid ShardIterator");
    }
}
