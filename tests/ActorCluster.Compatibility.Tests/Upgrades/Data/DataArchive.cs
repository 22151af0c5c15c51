using System.IO.Compression;
using System.Text;

namespace ActorCluster.Tests.Upgrades;

/// <summary>Writes the archives that <c>ReleaseData</c> reads.</summary>
static class DataArchive
{
    /// <summary>Adds a folder that holds the data directories of stopped nodes.</summary>
    public static void AddDataDirectories(this ZipArchive archive, string folder)
    {
        foreach (var path in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal))
        {
            // A node deletes its open databases when it starts, and recreates the other two.
            if (path.Split('/') is not ([_, _, "rows", ..] or [.., "lock" or "spare.new"])) AddFile(archive, path);
        }
    }

    /// <summary>Log segments are preallocated, so the archive stores only the number of their trailing zeros.</summary>
    static void AddFile(ZipArchive archive, string path)
    {
        var content = File.ReadAllBytes(path);
        if (content.AsSpan().IndexOf(Encoding.UTF8.GetBytes(Environment.CurrentDirectory)) >= 0)
            throw new InvalidOperationException($"{path} contains a path of this machine.");
        var entry = archive.CreateEntry(path, CompressionLevel.SmallestSize);
        entry.Comment = $"{content.Length}";
        using var stream = entry.Open();
        stream.Write(content.AsSpan().TrimEnd((byte)0));
    }
}
