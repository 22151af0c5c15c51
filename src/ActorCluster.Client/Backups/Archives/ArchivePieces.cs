using System.Buffers;
using System.Runtime.CompilerServices;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Client.Backups;

/// <summary>Turns archive records into the snapshot pieces that a restore imports.</summary>
static class ArchivePieces
{
    const int PieceBytes = 256 * 1024;

    public static async IAsyncEnumerable<PartitionSnapshot> OfAsync(
        IAsyncEnumerable<ArchiveRecord> records, [EnumeratorCancellation] CancellationToken ct)
    {
        var values = new ArrayBufferWriter<byte>();
        var section = ArchiveSection.Header;
        await foreach (var record in records.WithCancellation(ct))
        {
            if (record.Section != section || values.WrittenCount >= PieceBytes)
            {
                yield return PieceOf(section, values.WrittenSpan);
                values.ResetWrittenCount();
                section = record.Section;
            }

            values.Write(record.Value!.Span);
        }

        yield return PieceOf(section, values.WrittenSpan);
    }

    static PartitionSnapshot PieceOf(ArchiveSection section, ReadOnlySpan<byte> values) => section switch
    {
        <= ArchiveSection.LeasedKeys => PartitionSnapshot.Parser.ParseFrom(values),
        ArchiveSection.Collections => PieceOf(Restore.GrainsPart, GroupedByGrain(values)),
        <= ArchiveSection.GrainLocks => PieceOf(Restore.GrainsPart, ByteString.CopyFrom(values)),
        ArchiveSection.Tables => PieceOf(Restore.TablesPart, ByteString.CopyFrom(values)),
        _ => throw new BackupException($"the backup has data of kind {section}, which this version does not know; use a newer version"),
    };

    static PartitionSnapshot PieceOf(string part, ByteString state) => new() { Parts = { new PartState { Part = part, State = state } } };

    static ByteString GroupedByGrain(ReadOnlySpan<byte> values)
    {
        var grouped = new GrainStates();
        foreach (var owner in GrainStates.Parser.ParseFrom(values).Collections)
        {
            if (grouped.Collections is [.., var last] && last.Kind == owner.Kind && last.Identity == owner.Identity) last.Rows.Add(owner.Rows);
            else grouped.Collections.Add(owner);
        }

        return grouped.ToByteString();
    }
}
