using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Runs on a partition's leader, and serves the durable collections of one activation on another node. A read names the header of the version that
/// its turn began from. Earlier versions are kept for a while, because read-only turns run concurrently with commits. This class is thread-safe.
/// </summary>
sealed class LentCollections(CommittedCollections source, Activation activation, NodeContext node)
{
    const int PageRows = 128;
    const int PageBytes = 256 * 1024;
    const int MaxVersions = 1024;

    /// <summary>How long an earlier version is kept without being read.</summary>
    static readonly TimeSpan Retention = TimeSpan.FromSeconds(10);

    readonly Lock _gate = new();
    readonly byte[] _prefix = CollectionKeys.PrefixOf(GrainStatePart.KeyOf(activation.Kind, activation.Identity));
    readonly Dictionary<ByteString, (IRowReader Rows, long UsedMs)> _earlier = [];

    /// <summary>Keeps the current version, if a turn that is about to be proposed replaces it.</summary>
    public void BeforeCommit(GrainCommand turn)
    {
        if (turn.Effects is { Rows.Count: > 0 } or { DeleteState: true }) KeepCurrent();
    }

    /// <summary>Keeps the current version for the turns that still read it, and has the replica publish the next one.</summary>
    public void KeepCurrent()
    {
        source.AddReader();
        if (Current() is not var (header, rows)) return;
        lock (_gate)
        {
            if (_earlier.Count == 0) _ = ReleaseAsync();
            if (_earlier.Count == MaxVersions) _earlier.Remove(_earlier.MinBy(version => version.Value.UsedMs).Key);
            _earlier[header] = (rows, node.NowMs);
        }
    }

    /// <summary>Reads one row or one page of rows. It may read from disk.</summary>
    public PlacedReply Read(ReadCollectionRows read) => Find(read.RowsHeader) is { } rows
        ? ReadFrom(rows, _prefix, read)
        : new() { Failure = Failures.NotExecuted(ErrorCode.StaleEpoch, $"the collections of {activation.Address} have changed") };

    /// <summary>Reads from one version of the rows with a grain's prefix.</summary>
    public static PlacedReply ReadFrom(IRowReader rows, byte[] prefix, ReadCollectionRows read)
    {
        var (reply, from, bytes) = (new PlacedReply(), CollectionKeys.Stored(prefix, read.From), 0);
        if (read.To.IsEmpty)
        {
            if (rows.TryGet(from, out var value)) reply.Rows.Add(new CollectionRow { Value = value });
            return reply;
        }

        foreach (var row in rows.Read(from, CollectionKeys.Stored(prefix, read.To), read.Backwards))
        {
            var isFull = read.MaxBytes == 0 ? reply.Rows.Count == PageRows : bytes + row.Key.Length + row.Value.Length > read.MaxBytes;
            reply.HasMoreRows = isFull || bytes >= PageBytes;
            if (reply.HasMoreRows) break;
            reply.Rows.Add(new CollectionRow { Key = CollectionKeys.Relative(prefix, row.Key), Value = row.Value });
            bytes += row.Key.Length + row.Value.Length;
        }

        return reply;
    }

    IRowReader? Find(ByteString header)
    {
        // A version is kept before it is replaced, so checking in this order cannot miss it.
        if (Current() is { } current && current.Header == header) return current.Rows;
        lock (_gate)
        {
            if (!_earlier.TryGetValue(header, out var version)) return null;
            _earlier[header] = (version.Rows, node.NowMs);
            return version.Rows;
        }
    }

    (ByteString Header, IRowReader Rows)? Current() => source.Latest is { } latest && latest.Range.Contains(activation.Identity)
        && latest.Rows.TryGet(CollectionKeys.Stored(_prefix, CollectionKeys.Header), out var header)
            ? (header, latest.Rows)
            : null;

    async Task ReleaseAsync()
    {
        while (true)
        {
            await Task.Delay(Retention, node.Time).ConfigureAwait(false);
            lock (_gate)
            {
                foreach (var (header, version) in _earlier)
                {
                    if (node.NowMs - version.UsedMs >= Retention.TotalMilliseconds) _earlier.Remove(header);
                }

                if (_earlier.Count == 0) return;
            }
        }
    }
}
