using System.Buffers.Binary;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Tables;
using Google.Protobuf;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Divides a piece among the partitions that own its hashes, so that their logs do not all store the whole piece. Only the bulk is divided: keys,
/// grains, collections and table items. Every partition gets the rest, and selects what belongs to it.
/// </summary>
sealed class PieceShares(PartitionSnapshot piece)
{
    /// <summary>The key of a table item begins with a byte for its kind and eight for its table, which the item's hash follows.</summary>
    const int ItemHashOffset = 9;

    readonly Func<ulong, ulong, PartState>[] _parts = [.. piece.Parts.Select(Parse)];

    public PartitionSnapshot Within(ulong firstHash, ulong lastHash) => new()
    {
        Items = { piece.Items.Where(item => IsWithin(StableHash.Of(item.Key), firstHash, lastHash)) },
        Leases = { piece.Leases },
        LeasedKeys = { piece.LeasedKeys },
        Parts = { _parts.Select(part => part(firstHash, lastHash)) },
    };

    static Func<ulong, ulong, PartState> Parse(PartState part) => part.Part switch
    {
        Restore.GrainsPart => Divide(GrainStates.Parser.ParseFrom(part.State)),
        Restore.TablesPart => Divide(TableRows.Parser.ParseFrom(part.State)),
        _ => (_, _) => part,
    };

    static Func<ulong, ulong, PartState> Divide(GrainStates rest)
    {
        var grains = rest.Grains.Select(grain => (Hash: StableHash.Of(grain.Identity), Grain: grain)).ToArray();
        var owners = rest.Collections.Select(owner => (Hash: StableHash.Of(owner.Identity), Rows: owner)).ToArray();
        rest.Grains.Clear();
        rest.Collections.Clear();
        return (first, last) => PartOf(Restore.GrainsPart, new GrainStates(rest)
        {
            Grains = { grains.Where(grain => IsWithin(grain.Hash, first, last)).Select(grain => grain.Grain) },
            Collections = { owners.Where(owner => IsWithin(owner.Hash, first, last)).Select(owner => owner.Rows) },
        });
    }

    static Func<ulong, ulong, PartState> Divide(TableRows rest)
    {
        var rows = rest.Rows.ToArray();
        rest.Rows.Clear();
        return (first, last) => PartOf(
            Restore.TablesPart, new TableRows(rest) { Rows = { rows.Where(row => HashOf(row) is not { } hash || IsWithin(hash, first, last)) } });
    }

    static ulong? HashOf(TableRow row) => row.Key is [Restore.ItemRow, ..] && row.Key.Length >= ItemHashOffset + sizeof(ulong)
        ? BinaryPrimitives.ReadUInt64BigEndian(row.Key.Span[ItemHashOffset..])
        : null;

    static PartState PartOf(string name, IMessage state) => new() { Part = name, State = state.ToByteString() };

    static bool IsWithin(ulong hash, ulong first, ulong last) => first <= hash && hash <= last;
}
