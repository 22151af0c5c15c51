using System.Text;

namespace ActorCluster.Sql.Tests.Erasures;

/// <summary>The texts that the tests of erasures store, and the search for them in files.</summary>
static class Markers
{
    /// <summary>The markers share no sequence with anything else, so a compressed file still has them in one piece.</summary>
    public const string Marker = "QZXJKWVYQJZKXWQV", OtherMarker = "HGFMPBHUGMFPUBHM", LaterMarker = "DTCNRLSDNTLRCSLD";

    public static List<string> FilesWith(string marker, string folder) =>
        [.. Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Where(file => Holds(file, Encoding.UTF8.GetBytes(marker)))];

    static bool Holds(string path, byte[] marker)
    {
        try
        {
            if (new FileInfo(path).Length == 0 || Path.GetFileName(path) == "lock") return false;
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            var content = new byte[file.Length];
            return content.AsSpan(0, file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false)).IndexOf(marker) >= 0;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
    }
}
