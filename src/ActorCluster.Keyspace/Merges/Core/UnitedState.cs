using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Merging;

/// <summary>
/// Builds the initial state of a merged partition. Deterministic: every node with both states builds the same result. Its index is above those of
/// both partitions, so that the versions of keys, items and grains keep increasing.
/// </summary>
static class UnitedState
{
    const int ChunkBytes = 256 * 1024;

    /// <summary>Returns the merged state, which is built lazily when it is written.</summary>
    /// <param name="lower">The partition with the lower hashes.</param>
    /// <param name="upper">The partition with the upper hashes.</param>
    /// <param name="result">The merged partition.</param>
    public static SplitOff Of(EndedPartition lower, EndedPartition upper, PartitionView result)
    {
        var (a, b) = (lower.Place.Ending!, upper.Place.Ending!);
        Raft.Invariant.Check(
            a.Group == result.Group && b.Group == result.Group,
            $"partitions {lower.Partition} and {upper.Partition} have ended for group {result.Group}");
        var state = new SplitOffState
        {
            Partition = result.Id,
            Group = result.Group.Value,
            Index = Math.Max(a.Index, b.Index) + 1,
            Term = Math.Max(a.Term, b.Term),
        };
        state.Voters.AddRange(result.Founders.Select(f => f.Value));
        return new SplitOff(state, Chunks(lower, upper, state, result.Generation).Select(c => c.ToByteString()));
    }

    static IEnumerable<PartitionSnapshot> Chunks(EndedPartition lower, EndedPartition upper, SplitOffState state, uint generation)
    {
        var (a, b) = (Content.Of(lower), Content.Of(upper));
        var group = new Protocol.GroupId(state.Group);
        var union = new Union(lower.Partition, lower.Place.Range, upper.Partition, upper.Place.Range, group)
        {
            TimeMs = Math.Max(a.Header.TimeMs, b.Header.TimeMs),
        };
        var (clock, answered) = (Math.Max(a.Header.ClockMs, b.Header.ClockMs), Math.Max(a.Header.AnsweredMs, b.Header.AnsweredMs));
        var place = new OwnPlace(generation, new HashRange(union.LowerRange.First, union.UpperRange.Last), OwnPlace.FirstSessionOf(group))
        {
            Numbering = Numbering.Merged(
                lower.Place.Numbering, lower.Place.Ending!.Index, upper.Place.Numbering, upper.Place.Ending!.Index, state.Index),
        };
        yield return new PartitionSnapshot
        {
            Format = a.Header.Format,
            AppliedIndex = state.Index,
            AppliedTerm = state.Term,
            TimeMs = Math.Max(a.Header.TimeMs, b.Header.TimeMs),
            AnsweredMs = answered,
            ClockMs = clock,
            Place = place.Save(),
            Restore = RestoreSteps.Unite(a.Header.Restore, b.Header.Restore),
        };

        var chunk = new PartitionSnapshot();
        var bytes = 0;
        foreach (var size in Fill())
        {
            bytes += size;
            if (bytes < ChunkBytes) continue;
            yield return chunk;
            (chunk, bytes) = (new PartitionSnapshot(), 0);
        }

        chunk.End = true;
        yield return chunk;

        // Adds one element at a time to the current chunk, in snapshot order, and yields its size.
        IEnumerable<int> Fill()
        {
            foreach (var session in MergedSessions.Of(a.Sessions, b.Sessions))
            {
                chunk.Sessions.Add(session);
                yield return session.CalculateSize();
            }

            foreach (var item in a.Items(clock).Concat(b.Items(clock)).OrderBy(i => i.Key, StringComparer.Ordinal))
            {
                chunk.Items.Add(item);
                yield return item.Key.Length + item.Value.Length + 16;
            }

            foreach (var request in a.Answered(answered, union.LowerRange).Concat(b.Answered(answered, union.UpperRange)).OrderBy(
                r => r.Id,
                StringComparer.Ordinal))
            {
                chunk.Answered.Add(request);
                yield return request.CalculateSize();
            }

            foreach (var record in NestedRecords.Unite(a.Nested, b.Nested))
            {
                chunk.Nested.Add(record.ToByteString());
                yield return record.CalculateSize();
            }

            foreach (var lease in a.Leases(clock).Concat(b.Leases(clock))) // at most one partition has leases
            {
                chunk.Leases.Add(lease);
                yield return lease.CalculateSize();
            }

            foreach (var pair in a.Leased.Concat(b.Leased).OrderBy(p => p.Lease, StringComparer.Ordinal).ThenBy(p => p.Key, StringComparer.Ordinal))
            {
                chunk.LeasedKeys.Add(pair);
                yield return pair.CalculateSize();
            }

            foreach (var part in lower.Parts)
            {
                foreach (var state in part.Unite(a.Of(part), b.Of(part), union))
                {
                    chunk.Parts.Add(new PartState { Part = part.Name, State = state });
                    yield return state.Length + part.Name.Length;
                }
            }
        }
    }

    /// <summary>The final state of one of the two partitions.</summary>
    sealed class Content
    {
        readonly List<KvItem> _items = [];
        readonly List<AnsweredRequest> _answered = [];
        readonly List<LeaseState> _leases = [];
        readonly List<PartState> _parts = [];

        public required PartitionSnapshot Header { get; init; }

        public List<SessionState> Sessions { get; } = [];

        public List<NestedRecord> Nested { get; } = [];

        public List<LeasedKey> Leased { get; } = [];

        public static Content Of(EndedPartition partition)
        {
            Content? content = null;
            foreach (var chunk in partition.Chunks)
            {
                content ??= new Content { Header = chunk };
                content.Sessions.AddRange(chunk.Sessions);
                content._items.AddRange(chunk.Items);
                content._answered.AddRange(chunk.Answered);
                content.Nested.AddRange(chunk.Nested.Select(NestedRecords.Parse));
                content._leases.AddRange(chunk.Leases);
                content.Leased.AddRange(chunk.LeasedKeys);
                content._parts.AddRange(chunk.Parts);
            }

            return content!;
        }

        /// <summary>Rebases key deadlines from this partition's clock to the merged clock, preserving the remaining TTL.</summary>
        public IEnumerable<KvItem> Items(ulong clockMs)
        {
            foreach (var item in _items)
            {
                if (item.ExpiresMs > 0) item.ExpiresMs += clockMs - Header.ClockMs;
                yield return item;
            }
        }

        /// <summary>Rebases lease deadlines in the same way.</summary>
        public IEnumerable<LeaseState> Leases(ulong clockMs) =>
            _leases.Select(lease => new LeaseState(lease) { ExpiresMs = lease.ExpiresMs + clockMs - Header.ClockMs });

        /// <summary>
        /// Returns the stored replies for the keys that this partition owned (up to release 0.6.0, a split copied all replies to both halves),
        /// preserving their remaining retention.
        /// </summary>
        public IEnumerable<AnsweredRequest> Answered(ulong nowMs, HashRange range) => _answered
            .Where(request => range.Contains(IdempotencyTable.KeyOf(request.Id)))
            .Select(request => new AnsweredRequest(request) { TimeMs = request.TimeMs + nowMs - Header.AnsweredMs });

        public IEnumerable<ByteString> Of(IPartitionPart part) => _parts.Where(p => p.Part == part.Name).Select(p => p.State);
    }
}
