using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Features.Queries;

/// <summary>Reads the grains in a plan's range in batches, until the range ends or the request has used up its budget of work.</summary>
sealed class CandidateReader : IDisposable
{
    /// <summary>The work of one round in all partitions together. One unit is the cost of reading a small row.</summary>
    const int RoundBudget = 160_000;

    const int MinBudget = 1_000, MaxBudget = 20_000;

    /// <summary>The fixed cost of deserializing a state, and the bytes that cost one unit to deserialize or only to read.</summary>
    const int StateCost = 10, DeserializedBytesPerUnit = 128, ReadBytesPerUnit = 1024;

    readonly IRowReader _rows;
    readonly GrainQuerySpec _query;
    readonly HashRange _hashes;
    readonly IEnumerator<Entry> _entries;
    byte[] _last = [];
    bool _hasCurrent;
    long _budget;

    public CandidateReader(IRowReader rows, GrainQueryRequest request, QueryPlan plan, IndexReader? index)
    {
        (_rows, _query, _hashes) = (rows, request.Query, new HashRange(request.Slice.FirstHash, request.Slice.LastHash));
        NeedsStates = plan.Residual.Count > 0 || _query.StateForm != GrainQuerySpec.Types.StateForm.Omitted;
        _budget = (long)Math.Clamp((double)(_hashes.Last - _hashes.First) / ulong.MaxValue * RoundBudget, MinBudget, MaxBudget);
        _entries = EntriesIn(plan.Range.After(request.Slice.After.Span, _query.Descending), index).GetEnumerator();
        _hasCurrent = _entries.MoveNext();
    }

    /// <summary>Gets whether the candidates carry their stored states, and must pass the <see cref="StateEvaluator"/>.</summary>
    public bool NeedsStates { get; }

    public ChangeFilter? Changes { get; init; }

    public ulong Examined { get; private set; }

    public bool CanRead => _hasCurrent && _budget > 0;

    /// <summary>Gets the last position that was read, or nothing if the range has ended.</summary>
    public ByteString StoppedAt => _hasCurrent ? UnsafeByteOperations.UnsafeWrap(_last) : ByteString.Empty;

    public List<FoundGrain> Read(int maxCount, long maxBytes)
    {
        var batch = new List<FoundGrain>();
        while (batch.Count < maxCount && maxBytes > 0 && Next() is { } entry)
        {
            var stored = GrainRows.GrainOf(entry.Row ?? RowOf(entry.Identity));
            if (NeedsStates) _budget -= StateCost + (stored.State.Length / DeserializedBytesPerUnit);
            batch.Add(new FoundGrain
            {
                Identity = entry.Identity,
                Position = UnsafeByteOperations.UnsafeWrap(entry.Position),
                Version = stored.Version,
                StoredBytes = (uint)stored.State.Length,
                StateVersion = stored.StateVersion,
                Changes = { stored.Changes.ToList() },
                State = NeedsStates ? stored.State : ByteString.Empty,
            });
            maxBytes -= batch[^1].CalculateSize();
        }

        return batch;
    }

    /// <summary>Counts the candidates without looking up their grains.</summary>
    public ulong Count()
    {
        var count = 0UL;
        while (Next() is not null) count++;
        return count;
    }

    public void Dispose() => _entries.Dispose();

    Entry? Next()
    {
        while (CanRead)
        {
            var entry = _entries.Current;
            (_last, _hasCurrent) = (entry.Position, _entries.MoveNext());
            _budget -= 1 + ((entry.Row?.Length ?? 0) / ReadBytesPerUnit);
            Examined++;
            // The rows of grains that a split has moved stay until the replica removes them.
            if (!entry.Identity.StartsWith(_query.Prefix, StringComparison.Ordinal) || !_hashes.Contains(entry.Identity)) continue;
            if (Changes?.Matches(GrainRows.GrainOf(entry.Row ?? RowOf(entry.Identity)).Changes) != false) return entry;
        }

        return null;
    }

    IEnumerable<Entry> EntriesIn(ValueRange range, IndexReader? index) => range.IsEmpty ? []
        : index?.Read(range.From, range.To, _query.Descending).Select(entry => new Entry(entry.Position, entry.Identity, null))
        ?? _rows.Read(range.From, range.To, _query.Descending)
            .Select(row => new Entry(row.Key, GrainStatePart.IdentityOf(GrainRows.KeyOf(row.Key)), row.Value));

    ByteString RowOf(string identity)
    {
        if (!_rows.TryGet(GrainRows.Of(GrainStatePart.KeyOf(_query.Kind, identity)), out var row))
            throw new InvalidOperationException($"an index refers to grain {_query.Kind}/{identity}, which does not exist");
        _budget -= row.Length / ReadBytesPerUnit;
        return row;
    }

    readonly record struct Entry(byte[] Position, string Identity, ByteString? Row);
}
