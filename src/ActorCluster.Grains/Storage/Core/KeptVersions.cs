using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>The kinds whose states a partition keeps in an earlier version. A split copies them, and a merge keeps the lower version.</summary>
sealed class KeptVersions(IRowStore rows)
{
    volatile Dictionary<string, uint> _byKind = Read(rows).KeptVersions.ToDictionary(kept => kept.Kind, kept => kept.Version, StringComparer.Ordinal);

    public static byte[] Key { get; } = [15];

    /// <summary>Returns the row, which is also a chunk of a snapshot.</summary>
    public static GrainStates Read(IRowReader rows) => rows.TryGet(Key, out var row) ? GrainStates.Parser.ParseFrom(row) : new();

    public static void Unite(IRowStore united, IRowReader half)
    {
        var versions = new KeptVersions(united);
        foreach (var kept in Read(half).KeptVersions) versions.Set(kept.Kind, Math.Min(kept.Version, versions.Of(kept.Kind) ?? uint.MaxValue));
    }

    /// <summary>Returns the latest version that a state of a kind may have, or null if there is no limit. Any thread may call it.</summary>
    public uint? Of(string kind) => _byKind is { Count: > 0 } byKind && byKind.TryGetValue(kind, out var version) ? version : null;

    public void Set(string kind, uint? version)
    {
        var next = new Dictionary<string, uint>(_byKind, StringComparer.Ordinal);
        if (version is null) next.Remove(kind);
        else next[kind] = version.Value;
        var all = next.OrderBy(kept => kept.Key, StringComparer.Ordinal).Select(kept => new KeptVersion { Kind = kept.Key, Version = kept.Value });
        if (next.Count == 0) rows.Remove(Key);
        else rows.Set(Key, new GrainStates { KeptVersions = { all } }.ToByteString());
        _byKind = next;
    }
}
