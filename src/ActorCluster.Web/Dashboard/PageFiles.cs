using System.Collections.Frozen;
using System.IO.Compression;
using System.Security.Cryptography;

namespace ActorCluster.Web.Dashboard;

/// <summary>The dashboard's static files, which this assembly embeds in compressed form.</summary>
static class PageFiles
{
    const string Folder = "dashboard/";

    static readonly Lazy<FrozenDictionary<string, PageFile>> All = new(Read);

    /// <summary>Returns the file with the given name, or null if it does not exist.</summary>
    public static PageFile? Find(string name) => All.Value.GetValueOrDefault(name);

    /// <summary>Gets the names of all files.</summary>
    public static IEnumerable<string> Names => All.Value.Keys;

    static FrozenDictionary<string, PageFile> Read()
    {
        var assembly = typeof(PageFiles).Assembly;
        return assembly.GetManifestResourceNames().Where(n => n.StartsWith(Folder, StringComparison.Ordinal)).Select(resource =>
        {
            using var stream = assembly.GetManifestResourceStream(resource)!;
            var packed = new byte[stream.Length];
            stream.ReadExactly(packed);
            var name = resource[Folder.Length..^".gz".Length];
            return KeyValuePair.Create(name, new PageFile(TypeOf(name), packed));
        }).ToFrozenDictionary(StringComparer.Ordinal);
    }

    static string TypeOf(string name) => Path.GetExtension(name) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".svg" => "image/svg+xml",
        _ => "text/plain; charset=utf-8",
    };
}

/// <summary>A file that is served to browsers.</summary>
sealed class PageFile(string type, byte[] packed)
{
    public string Type => type;

    public byte[] Content { get; } = Unpack(packed);

    /// <summary>Gets the gzip-compressed content.</summary>
    public byte[] Packed => packed;

    /// <summary>Gets the entity tag, which is derived from the content.</summary>
    public string Tag => field ??= $"\"{Convert.ToHexStringLower(SHA256.HashData(Content).AsSpan(0, 8))}\"";

    static byte[] Unpack(byte[] packed)
    {
        using var content = new MemoryStream();
        using (var gzip = new GZipStream(new MemoryStream(packed), CompressionMode.Decompress)) gzip.CopyTo(content);
        return content.ToArray();
    }
}
