using Microsoft.Win32.SafeHandles;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// The preallocated end of a file that nothing was written to. The first write to such a block changes the file's metadata, which doubles the time
/// of the next sync. Writing zeros ahead of small appends lets many of them share that cost.
/// Invariant: the range reads as zeros already, so writing them changes no content, even if a crash interrupts it.
/// </summary>
sealed class UnwrittenRange
{
    const int AheadBytes = 512 * 1024;

    /// <summary>Larger appends would lose more by writing each block twice than they would gain.</summary>
    const int SmallAppendBytes = 32 * 1024;

    /// <summary>Larger writes make the page cache use larger pages, which are slower to sync.</summary>
    static readonly byte[] Zeros = new byte[16 * 1024];

    long _start;
    long _end;

    /// <summary>Notes that preallocation has extended the file from one length to another.</summary>
    public void Add(long before, long after)
    {
        if (after > before) (_start, _end) = (before == _end ? _start : before, after);
    }

    public void Clear() => (_start, _end) = (0, 0);

    /// <summary>Notes a write that ended at an offset, and writes zeros after it if it has reached the range.</summary>
    public void WriteAhead(SafeFileHandle file, long writeEnd, int writeBytes)
    {
        if (writeEnd <= _start) return;
        _start = writeEnd;
        if (writeBytes > SmallAppendBytes) return;
        for (var until = Math.Min(_end, _start + AheadBytes); _start < until;)
        {
            var bytes = (int)Math.Min(Zeros.Length - (_start % Zeros.Length), until - _start);
            RandomAccess.Write(file, Zeros.AsSpan(0, bytes), _start);
            _start += bytes;
        }
    }
}
