using System.IO.Compression;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Client.Backups;

/// <summary>Reads the parts of a backup.</summary>
static class BackupReader
{
    /// <summary>
    /// Reads the pieces of a partition's snapshot in order. The enumeration completes normally only if they match what was written.
    /// </summary>
    /// <exception cref="BackupException">The file is missing or corrupt.</exception>
    public static async IAsyncEnumerable<PartitionSnapshot> PiecesAsync(
        IBackupPlace place, BackupPart part, [EnumeratorCancellation] CancellationToken ct)
    {
        // The file name comes from the manifest, which is untrusted input.
        if (Path.GetFileName(part.File) != part.File) throw new BackupException($"'{part.File}' is not a valid backup file name");
        if (!await place.ExistsAsync(part.File, ct)) throw new BackupException($"{part.File} is missing");
        await using var file = new SummedStream(new GZipStream(await place.OpenAsync(part.File, ct), CompressionMode.Decompress));
        PartitionSnapshot piece;
        do
        {
            // Reading never awaits, so a few large files would keep every thread of a small pool from the process's calls for seconds.
            await Task.Yield();
            ct.ThrowIfCancellationRequested();
            piece = Read(part, () => PartitionSnapshot.Parser.ParseDelimitedFrom(file));
            yield return piece;
        }
        while (!piece.End);

        if (Read(part, file.ReadByte) >= 0 || file.Sum() != part.Sha256)
            throw new BackupException($"{part.File} is corrupt: its checksum does not match");
    }

    static T Read<T>(BackupPart part, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidDataException or EndOfStreamException)
        {
            throw new BackupException($"{part.File} is corrupt: {e.Message}", e);
        }
    }

    /// <summary>A stream that computes the checksum of the bytes that are read from it.</summary>
    sealed class SummedStream(Stream inner) : Stream
    {
        readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public string Sum() => Convert.ToHexStringLower(_hash.GetCurrentHash());

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override int Read(Span<byte> buffer)
        {
            var read = inner.Read(buffer);
            _hash.AppendData(buffer[..read]);
            return read;
        }

        public override void Flush()
        {
        }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                _hash.Dispose();
                inner.Dispose();
            }

            base.Dispose(disposing);
        }
    }
}
