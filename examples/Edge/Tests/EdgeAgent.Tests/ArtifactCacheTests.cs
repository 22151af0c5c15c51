using EdgeAgent.Cache;
using EdgeAgent.Tests.Fixture;
using FsCheck.Fluent;

namespace EdgeAgent.Tests;

public sealed class ArtifactCacheTests : IDisposable
{
    readonly TestFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>
    /// Tests the edge runner's hash round-trip, consistency and version properties: a read returns what was written, or nothing.
    /// </summary>
    [Fact]
    public void A_cached_module_matches_its_version_or_is_deleted()
    {
        var cache = Cache();
        var modules = Gen.Choose(0, 255).Select(b => (byte)b).NonEmptyListOf();
        Prop.ForAll(modules.ToArbitrary(), Gen.Choose(1, 5).ToArbitrary(), Gen.Choose(0, 2).ToArbitrary(), (bytes, version, damage) =>
        {
            var module = bytes.ToArray();
            var (one, other) = (Wat.Describe(module, version: version), Wat.Describe([.. module, 1], version: version + 1));
            cache.Write(one, module);
            cache.Write(other, [.. module, 1]);
            var file = Path.Combine(_folder.Path, "hello", $"{version}.wasm");
            if (damage == 1) File.WriteAllBytes(file, module[1..]);
            if (damage == 2) File.WriteAllBytes(file, [(byte)(module[0] + 1), .. module[1..]]);
            var read = cache.Read(one);
            return (damage == 0 ? read!.SequenceEqual(module) : read is null && !File.Exists(file)) && cache.Read(other)!.Length == module.Length + 1;
        }).MustHold();
    }

    [Fact]
    public void A_module_with_another_hash_is_not_kept()
    {
        Assert.Throws<InvalidDataException>(() => Cache().Write(Wat.Describe([1, 2, 3]), [1, 2, 4]));
        Assert.Empty(Directory.EnumerateFileSystemEntries(_folder.Path));
    }

    [Theory]
    [InlineData("../outside")]
    [InlineData("..")]
    [InlineData("a/b")]
    [InlineData("")]
    public void An_id_cannot_lead_out_of_the_folder(string id)
    {
        var cache = new ArtifactCache(Path.Combine(_folder.Path, "cache"), 1 << 30, TimeProvider.System);
        Assert.Throws<InvalidDataException>(() => cache.Write(Wat.Describe([1], id), [1]));
        Assert.Empty(Directory.EnumerateFileSystemEntries(_folder.Path));
    }

    [Fact]
    public void Damaged_machine_code_is_never_run()
    {
        var (cache, version) = (Cache(), Wat.Describe([1]));
        cache.WriteCompiled(version, [1, 2, 3]);
        Assert.Equal([1, 2, 3], cache.ReadCompiled(version)!);
        var file = Path.Combine(_folder.Path, "hello", "1.compiled");
        var content = File.ReadAllBytes(file);
        content[^1]++;
        File.WriteAllBytes(file, content);
        Assert.Null(cache.ReadCompiled(version));
    }

    /// <summary>Tests the edge runner's eviction order property for modules.</summary>
    [Fact]
    public void Eviction_is_least_recently_used_first_and_spares_needed_modules()
    {
        var artifacts = from bytes in Gen.Choose(1, 50)
                        from second in Gen.Choose(0, 1000)
                        from use in Gen.Choose(0, 3)
                        select (bytes, second, IsNeeded: use == 0);
        Prop.ForAll(artifacts.ListOf().ToArbitrary(), given =>
        {
            var all = given.Select((a, i) => new CachedArtifact("f", i, a.bytes, DateTimeOffset.UnixEpoch.AddSeconds(a.second))).ToList();
            bool IsNeeded(CachedArtifact a) => given[a.Version].IsNeeded;
            var gone = LeastRecentlyUsed.ToEvict(all, 100, IsNeeded);
            var left = all.Except(gone).ToList();
            return !gone.Any(IsNeeded)
                && (left.Sum(a => a.Bytes) <= 100 || left.All(IsNeeded))
                && (gone.Count == 0 || left.Where(a => !IsNeeded(a)).All(a => a.LastUsed >= gone[^1].LastUsed))
                && (gone.Count == 0 || left.Sum(a => a.Bytes) + gone[^1].Bytes > 100);
        }).MustHold();
    }

    [Fact]
    public void Modules_are_deleted_together_with_their_compiled_code()
    {
        var cache = Cache(limit: 4);
        foreach (var version in (int[])[1, 2])
        {
            cache.Write(Wat.Describe([1, 2], version: version), [1, 2]);
            cache.WriteCompiled(Wat.Describe([1, 2], version: version), [0]);
            File.SetLastWriteTimeUtc(Path.Combine(_folder.Path, "hello", $"{version}.wasm"), DateTime.UnixEpoch.AddDays(version));
        }

        cache.Trim(a => a.Version == 2);
        Assert.Equal(
            ["2.compiled", "2.wasm"],
            Directory.EnumerateFiles(_folder.Path, "*", SearchOption.AllDirectories).Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    ArtifactCache Cache(long limit = 1 << 30) => new(_folder.Path, limit, TimeProvider.System);
}
