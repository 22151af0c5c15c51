using ActorCluster.Calls.Queries;
using ActorCluster.Calls.Transfer;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Cli.Rewinds;

/// <summary>The grains of a rewind, with the versions that were examined. They are kept in a temporary file.</summary>
/// <remarks>All grains are examined before the first is written, so any change that follows the first write makes its grain a conflict.</remarks>
sealed class RewindSelection(ActorClusterClient client, RewindRequest request, CancellationToken ct) : IDisposable
{
    const int ProbesPerBatch = 1000;

    readonly TransferCalls _calls = client.Transfer.CallsFor(request.Kind);
    readonly FileStream _file = TemporaryFile.Create();
    readonly SortedSet<string> _writers = new(StringComparer.Ordinal);

    public long Count { get; private set; }

    /// <summary>Gets the versions that have changed an examined grain since the time.</summary>
    public IReadOnlySet<string> Writers => _writers;

    public async Task ExamineAsync(BackupPoint point)
    {
        foreach (var identity in request.Identities.Distinct())
        {
            var grain = await ReadAsync(identity);
            _writers.UnionWith(WritersOf(grain));
            Add(grain);
        }

        if (request.Identities.Count > 0) return;
        var query = client.ListGrains(request.Kind).WithPrefix(request.Prefix).Where(request.Filter).AllowScan();
        if (request.ChangedBy.Count > 0) query = query.ChangedSince(request.At);
        await foreach (var grain in query.ReadAsync(grain => grain, long.MaxValue, ct))
        {
            _writers.UnionWith(WritersOf(grain));
            if (request.ChangedBy.Count == 0 || WritersOf(grain).Any(IsSelected)) Add(grain);
        }

        // A deleted grain has no state that a filter could match.
        if (request.Filter.Length == 0) await AddDeletedAsync(point);
    }

    public IEnumerable<FoundGrain> Read()
    {
        _file.Position = 0;
        for (var i = 0L; i < Count; i++) yield return FoundGrain.Parser.ParseDelimitedFrom(_file);
    }

    public void Dispose() => _file.Dispose();

    /// <summary>A rewind removes the changes that it undoes, although it may have kept the reminders of their writer.</summary>
    bool IsSelected(string writer) => request.ChangedBy.Contains(writer) || (request.RestoresReminders && writer == ChangeNames.Rewind);

    IEnumerable<string> WritersOf(FoundGrain grain) =>
        grain.Changes.Where(change => (long)change.AtMs >= request.At.ToUnixTimeMilliseconds()).Select(change => change.By);

    /// <summary>An identity is the first of those that begin with it.</summary>
    async Task<FoundGrain> ReadAsync(string identity)
    {
        var first = await client.ListGrains(request.Kind).WithPrefix(identity).ReadAsync(grain => grain, 1, ct).FirstOrDefaultAsync(ct);
        return first?.Identity == identity ? first : new FoundGrain { Identity = identity };
    }

    /// <summary>Checks a conditional write for each grain of the backup, which succeeds only for those that are gone.</summary>
    async Task AddDeletedAsync(BackupPoint point)
    {
        var probes = point.ReadGrainsAsync(request.Kind, identities: null, ct)
            .Where(grain => grain.State.Identity.StartsWith(request.Prefix, StringComparison.Ordinal))
            .Select(grain => new TransferGrain { Identity = grain.State.Identity, IfVersion = 0, Rewind = new() { Deletes = true } });
        await foreach (var batch in probes.Chunk(ProbesPerBatch))
        {
            foreach (var (probe, verdict) in batch.Zip(await _calls.ImportAsync(batch, replaces: false, writes: false, ct)))
                if (verdict.Status == ImportStatus.Created) Add(new FoundGrain { Identity = probe.Identity });
        }
    }

    void Add(FoundGrain grain)
    {
        grain.WriteDelimitedTo(_file);
        Count++;
    }
}
