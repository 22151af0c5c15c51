using System.Globalization;
using System.IO.Compression;
using System.Text.Json;

namespace ActorCluster.Tests.Upgrades;

/// <summary>Reads the archives in Data/, which hold the files that the nodes of a release wrote.</summary>
static class ReleaseData
{
    /// <summary>Extracts the files of one cluster into a directory, and returns the description that was stored with them.</summary>
    public static TContents Extract<TContents>(string release, string cluster, string directory)
    {
        using var archive = ZipFile.OpenRead(Path.Combine(AppContext.BaseDirectory, "Upgrades", "Data", release + ".zip"));
        foreach (var entry in archive.Entries.Where(e => e.Comment.Length > 0 && e.FullName.StartsWith(cluster + "/", StringComparison.Ordinal)))
        {
            var path = Path.Combine(directory, entry.FullName[(cluster.Length + 1)..]);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            using var file = File.Create(path);
            using var content = entry.Open();
            content.CopyTo(file);
            file.SetLength(long.Parse(entry.Comment, CultureInfo.InvariantCulture)); // The archive omits trailing zeros.
        }

        using var json = archive.GetEntry($"{cluster}/contents.json")!.Open();
        return JsonSerializer.Deserialize<TContents>(json)!;
    }
}
