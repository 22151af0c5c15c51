using System.IO.MemoryMappedFiles;
using ActorCluster.Files;

namespace ActorCluster.Grains.Execution;

/// <summary>Keeps the numbers in a memory-mapped file. The operating system has them after a crash, although a write needs no system call.</summary>
sealed class CrashFile : ICrashRecord, IDisposable
{
    const string Name = "running";
    const int HeaderBytes = sizeof(ulong);
    const int Bytes = HeaderBytes + (ICrashRecord.Length * sizeof(ulong));

    readonly MemoryMappedViewAccessor _view;

    /// <summary>Opens the file of a data directory. One that is damaged or has another format is replaced, which only delays a diagnosis.</summary>
    public CrashFile(string directory)
    {
        var path = Path.Combine(directory, Name);

        // Every page is written now, because a mapped write to a full disk would end the process.
        if (!File.Exists(path) || File.ReadAllBytes(path) is not { Length: Bytes } content || !content.AsSpan().StartsWith(Header))
            File.WriteAllBytes(PrivateFiles.CreateFile(path), [.. Header, .. new byte[Bytes - HeaderBytes]]);
        using var file = MemoryMappedFile.CreateFromFile(path, FileMode.Open);
        _view = file.CreateViewAccessor();
    }

    static ReadOnlySpan<byte> Header => "ACRUN\0\0\u0001"u8;

    public ulong this[int position]
    {
        get => _view.ReadUInt64(OffsetOf(position));
        set
        {
            try
            {
                _view.Write(OffsetOf(position), value);
            }
            catch (ObjectDisposedException)
            {
                return; // A handler has outlived its node.
            }
        }
    }

    public void Dispose() => _view.Dispose();

    static long OffsetOf(int position) => HeaderBytes + ((long)position * sizeof(ulong));
}
