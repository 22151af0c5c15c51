using System.Buffers.Binary;
using System.Globalization;
using ActorCluster.Protocol.Tables;
using Google.Protobuf;

namespace ActorCluster.Protocol;

/// <summary>
/// Identifies the rows of a table partition that belong to transactions in progress, by the first byte of their keys. Restoring a backup depends on
/// them.
/// </summary>
static class TransactionRows
{
    /// <summary>
    /// The key prefix of a lock row, which holds a transaction's prepared write to an item. It has no effect until the transaction commits.
    /// </summary>
    public const byte Locks = 20;

    /// <summary>
    /// The key prefix of the record of a committed transaction. Not every partition may have applied it, so its items may still be locked.
    /// </summary>
    public const byte Committed = 24;

    /// <summary>Returns the transaction that the key of a commit record names.</summary>
    public static TransactionId TransactionOf(ReadOnlySpan<byte> key) => new()
    {
        UntilMs = BinaryPrimitives.ReadUInt64BigEndian(key[1..]),
        Home = BinaryPrimitives.ReadUInt64BigEndian(key[9..]),
        Number = BinaryPrimitives.ReadUInt64BigEndian(key[17..]),
    };

    /// <summary>Returns the key by which a route number selects a partition.</summary>
    public static string RouteOf(ulong number) => number.ToString("x16", CultureInfo.InvariantCulture);

    public static bool IsLock(ByteString key) => key.Length > 0 && key[0] == Locks;

    public static bool IsCommitted(ByteString key) => key.Length > 0 && key[0] == Committed;
}
