using ActorCluster.Keyspace.Leases;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>Reads key ranges from a point-in-time view. Safe to use on any thread.</summary>
/// <param name="entries">The keys.</param>
/// <param name="clockMs">The partition's clock. Keys whose deadline it has reached are skipped.</param>
/// <param name="position">The view's position in the change history.</param>
/// <param name="hashes">The partition's hash range, if keys that a split moved away may still be stored.</param>
/// <param name="leased">The keys that belong to leases, or null if none do.</param>
sealed class KeyReader(KeyView entries, ulong clockMs, ulong position, HashRange? hashes = null, LeasedView? leased = null)
{
    /// <summary>Reads a page.</summary>
    public KvReply Read(KvScan scan)
    {
        var page = new KvReply { Position = position };
        var range = KeyRange.Of(scan.Range);
        if (scan.After.Length > 0) range = range.After(scan.After, scan.Backwards);
        if (range.IsEmpty) return page;
        var maxBytes = scan.MaxBytes == 0 ? RequestValidation.MaxAnswerBytes : Math.Min(scan.MaxBytes, RequestValidation.MaxAnswerBytes);
        var bytes = 0L;
        foreach (var (key, entry) in scan.Lease.Length == 0
            ? Entries(range, scan.Backwards)
            : leased?.KeysOf(scan.Lease, range, scan.Backwards).Select(entries.At) ?? [])
        {
            if (!range.Contains(key)) break;
            if (entry.ExpiresMs > 0 && entry.ExpiresMs <= clockMs) continue;
            if (hashes is { } ours && !ours.Contains(key)) continue;
            if (page.Rows.Count == scan.Limit || bytes >= maxBytes)
            {
                page.More = true;
                break;
            }

            var row = new KvRow
            {
                Key = key,
                Version = entry.Version,
                ContentType = entry.ContentType,
                TtlMs = entry.ExpiresMs > 0 ? entry.ExpiresMs - clockMs : 0,
            };
            if (!scan.KeysOnly) row.Value = entry.Value;
            page.Rows.Add(row);
            bytes += key.Length + row.Value.Length + 16;
        }

        return page;
    }

    IEnumerable<KeyValuePair<string, KvEntry>> Entries(in KeyRange range, bool backwards) =>
        !backwards ? entries.From(range.Low) : range.High is { } high ? entries.Below(high) : entries.Downwards();
}
