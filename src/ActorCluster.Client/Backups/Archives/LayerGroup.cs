using ActorCluster.Protocol.Backup;

namespace ActorCluster.Client.Backups;

/// <summary>Layers that are verified together: neighbors in one file, which a single request reads, or one large layer.</summary>
sealed class LayerGroup(ArchiveLayer first)
{
    /// <summary>The number of groups that are verified concurrently. Each needs at most two buffers of a request's size.</summary>
    const int AtOnce = 16;

    readonly List<ArchiveLayer> _layers = [first];

    string File => first.File;

    long Length => _layers[^1].Offset + _layers[^1].Length - first.Offset;

    public static List<LayerGroup> Of(IEnumerable<ArchiveLayer> layers)
    {
        List<LayerGroup> groups = [];
        foreach (var layer in layers.Distinct().OrderBy(layer => layer.File, StringComparer.Ordinal).ThenBy(layer => layer.Offset))
            if (groups is not [.., var last] || !last.TryAdd(layer)) groups.Add(new LayerGroup(layer));
        return groups;
    }

    /// <summary>Verifies layers as fast as the location allows, and returns those that are missing or corrupt.</summary>
    public static async Task<List<LayerDamage>> FindDamageAsync(ReadRange read, IEnumerable<ArchiveLayer> layers, CancellationToken ct)
    {
        var groups = Of(layers);
        var found = new List<LayerDamage>[groups.Count];
        await Lanes.ForEachAsync(groups.Index(), AtOnce, async group => found[group.Index] = await group.Item.FindDamageAsync(read, ct));
        return [.. found.SelectMany(damage => damage)];
    }

    public async Task<List<LayerDamage>> FindDamageAsync(ReadRange read, CancellationToken ct)
    {
        read = await ReadAheadAsync(read, ct);
        List<LayerDamage> found = [];
        foreach (var layer in _layers)
        {
            try
            {
                await new LayerReader(read, layer).VerifyAsync(ct);
            }
            catch (BackupException e) when (LayerReader.IsDamage(e))
            {
                found.Add(new LayerDamage(layer, e.Message));
            }
        }

        return found;
    }

    bool TryAdd(ArchiveLayer layer)
    {
        if (layer.File != File || layer.Offset + layer.Length - first.Offset > LayerReader.RequestBytes) return false;
        _layers.Add(layer);
        return true;
    }

    async Task<ReadRange> ReadAheadAsync(ReadRange read, CancellationToken ct)
    {
        // The point is untrusted input, which the reader of each layer validates.
        if (Length is <= 0 or > LayerReader.RequestBytes || first.Offset < 0 || Path.GetFileName(File) != File) return read;
        try
        {
            return await ReadAhead.LoadAsync(read, File, first.Offset, (int)Length, ct);
        }
        catch (Exception e) when (Archive.DamageOf(File, e) is not null)
        {
            return read; // The layers before the end of a truncated file are intact.
        }
    }
}

/// <summary>A layer that cannot be read, and a description that names its file.</summary>
sealed record LayerDamage(ArchiveLayer Layer, string Problem);
