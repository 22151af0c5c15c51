using System.Collections.Concurrent;
using System.Text.Json;
using Edge.Contracts;
using EdgeAgent.Cache;

namespace EdgeAgent.Limits;

/// <summary>
/// Tracks each function's usage across its versions. The day's processor time is persisted, so that a restart does not reset the daily quota.
/// </summary>
public sealed class QuotaMeters(string file, TimeProvider time)
{
    readonly ConcurrentDictionary<string, QuotaMeter> _meters = new(StringComparer.Ordinal);
    Dictionary<string, DayUse> _saved = Read(file);

    public QuotaMeter Of(string functionId) => _meters.GetOrAdd(functionId, id => new QuotaMeter(_saved.GetValueOrDefault(id)));

    /// <summary>Writes the usage to disk if it has changed since the last save.</summary>
    public void Save()
    {
        var today = DateOnly.FromDateTime(time.GetUtcNow().UtcDateTime);
        var used = _saved.Where(s => s.Value.Day == today).ToDictionary();
        foreach (var (id, meter) in _meters)
        {
            lock (meter)
            {
                if (meter.Use.Day == today) used[id] = meter.Use;
            }
        }

        if (used.Count == _saved.Count && used.All(u => _saved.GetValueOrDefault(u.Key) == u.Value)) return;
        AtomicFile.Write(file, JsonSerializer.SerializeToUtf8Bytes(used, EdgeJson.Options));
        _saved = used;
    }

    static Dictionary<string, DayUse> Read(string file)
    {
        try
        {
            return File.Exists(file) ? JsonSerializer.Deserialize<Dictionary<string, DayUse>>(File.ReadAllBytes(file), EdgeJson.Options) ?? [] : [];
        }
        catch (JsonException)
        {
            // The file is corrupt. Counting from zero is better than serving no requests.
            return [];
        }
    }
}
