using System.Globalization;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Edge.Contracts;

namespace EdgeAgent.Cache;

/// <summary>
/// Caches modules on disk as <c>{function_id}/{version}.wasm</c>, each with its compiled code next to it. Several versions can coexist. A module is
/// verified against its hash when read, and deleted if it does not match.
/// </summary>
public sealed partial class ArtifactCache(string folder, long limit, TimeProvider time)
{
    const string Module = ".wasm";
    const string Compiled = ".compiled";

    /// <returns>The module, or null if it is not cached or was corrupt and has been deleted.</returns>
    public byte[]? Read(FunctionVersion version)
    {
        var path = PathOf(version.FunctionId, version.Version, Module);
        if (!File.Exists(path)) return null;
        var module = File.ReadAllBytes(path);
        if (!IsWhole(module, version.Hash))
        {
            Delete(version.FunctionId, version.Version);
            return null;
        }

        File.SetLastWriteTimeUtc(path, time.GetUtcNow().UtcDateTime);
        return module;
    }

    /// <summary>Verifies a module's hash and stores the module.</summary>
    /// <exception cref="InvalidDataException">The hash does not match; nothing is stored.</exception>
    public void Write(FunctionVersion version, byte[] module)
    {
        if (!IsWhole(module, version.Hash))
        {
            throw new InvalidDataException(
                $"the module of {version.FunctionId} {version.Version} has the SHA-256 {Hash(module)}; expected {version.Hash}");
        }

        AtomicFile.Write(PathOf(version.FunctionId, version.Version, Module), module);
    }

    /// <returns>
    /// The compiled code, or null if the module was never compiled here or the file is corrupt. Running corrupt machine code would be unsafe.
    /// </returns>
    public byte[]? ReadCompiled(FunctionVersion version)
    {
        var path = PathOf(version.FunctionId, version.Version, Compiled);
        if (!File.Exists(path)) return null;
        var content = File.ReadAllBytes(path);
        if (content.Length <= SHA256.HashSizeInBytes) return null;
        var (hash, code) = (content[..SHA256.HashSizeInBytes], content[SHA256.HashSizeInBytes..]);
        return SHA256.HashData(code).AsSpan().SequenceEqual(hash) ? code : null;
    }

    public void WriteCompiled(FunctionVersion version, byte[] code) =>
        AtomicFile.Write(PathOf(version.FunctionId, version.Version, Compiled), [.. SHA256.HashData(code), .. code]);

    public void Delete(string functionId, int version)
    {
        File.Delete(PathOf(functionId, version, Module));
        File.Delete(PathOf(functionId, version, Compiled));
    }

    public IReadOnlyList<CachedArtifact> List()
    {
        if (!Directory.Exists(folder)) return [];
        return
        [
            .. from file in new DirectoryInfo(folder).EnumerateFiles("*" + Module, SearchOption.AllDirectories)
               let compiled = new FileInfo(Path.ChangeExtension(file.FullName, Compiled))
               let version = int.Parse(Path.GetFileNameWithoutExtension(file.Name), CultureInfo.InvariantCulture)
               select new CachedArtifact(file.Directory!.Name, version, file.Length + (compiled.Exists ? compiled.Length : 0), file.LastWriteTimeUtc),
        ];
    }

    /// <summary>Evicts artifacts to fit the size limit, keeping those that are still needed.</summary>
    public void Trim(Func<CachedArtifact, bool> isNeeded)
    {
        foreach (var artifact in LeastRecentlyUsed.ToEvict(List(), limit, isNeeded)) Delete(artifact.FunctionId, artifact.Version);
    }

    static bool IsWhole(byte[] module, string hash) => Hash(module).Equals(hash, StringComparison.OrdinalIgnoreCase);

    static string Hash(byte[] module) => Convert.ToHexStringLower(SHA256.HashData(module));

    string PathOf(string functionId, int version, string extension) =>
        FolderName().IsMatch(functionId)
            ? Path.Combine(folder, functionId, version.ToString(CultureInfo.InvariantCulture) + extension)
            : throw new InvalidDataException(
                $"'{functionId}' is not a valid function id; use at most 128 letters, digits, '-', '_' and '.', and do not start with '-' or '.'");

    /// <summary>Matches valid function IDs. IDs come from outside and must not escape the cache folder.</summary>
    [GeneratedRegex(@"^[A-Za-z0-9_][A-Za-z0-9._-]{0,127}\z", RegexOptions.CultureInvariant)]
    private static partial Regex FolderName();
}
