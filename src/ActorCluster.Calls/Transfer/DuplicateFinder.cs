using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace ActorCluster.Calls.Transfer;

/// <summary>
/// Finds names that occur twice in an input of any size, in bounded memory. It records a hash of each name, in a temporary file once there are many,
/// and then examines one share of the hashes at a time.
/// </summary>
/// <param name="perShare">The number of hashes to keep in memory.</param>
sealed class DuplicateFinder(int perShare = 256 * 1024) : IDisposable
{
    const int HashBytes = 16, RecordBytes = HashBytes + sizeof(long);

    /// <summary>It exceeds the number of lines in the largest HTTP body, so that a node needs no temporary file.</summary>
    const int RecordsInMemory = 80 * 1024;

    Stream _records = new MemoryStream();
    long _count;
    string _last = "";
    bool _isAscending = true;

    public void Add(string name, long line)
    {
        (_isAscending, _last) = (_isAscending && string.CompareOrdinal(_last, name) < 0, name);
        if (_count++ == RecordsInMemory) ((MemoryStream)_records).WriteTo(_records = TemporaryFile.Create());
        Span<byte> record = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(MemoryMarshal.AsBytes(name.AsSpan()), record);
        BinaryPrimitives.WriteInt64LittleEndian(record[HashBytes..], line);
        _records.Write(record[..RecordBytes]);
    }

    /// <summary>Returns the lines that repeat a name, each with the first line that has it. No name may be added afterward.</summary>
    public IEnumerable<(long Line, long First)> Find()
    {
        if (_isAscending) yield break;
        var (shares, record, seen) = ((ulong)(_count / perShare) + 1, new byte[RecordBytes], new Dictionary<UInt128, long>());
        for (var share = 0UL; share < shares; share++)
        {
            seen.Clear();
            _records.Position = 0;
            for (var i = 0L; i < _count; i++)
            {
                _records.ReadExactly(record);
                var hash = BinaryPrimitives.ReadUInt128LittleEndian(record);
                var line = BinaryPrimitives.ReadInt64LittleEndian(record.AsSpan(HashBytes));
                if ((ulong)hash % shares == share && !seen.TryAdd(hash, line)) yield return (line, seen[hash]);
            }
        }
    }

    public void Dispose() => _records.Dispose();
}
