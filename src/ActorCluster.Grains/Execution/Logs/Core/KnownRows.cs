using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using Google.Protobuf;

namespace ActorCluster.Grains.Execution;

/// <summary>A range of stored keys, which includes <paramref name="From"/> and excludes <paramref name="To"/>.</summary>
readonly record struct RowRange(byte[] From, byte[] To)
{
    public bool IsEmpty => BytesOrder.Compare(From, To) >= 0;

    public static RowRange Of(byte[] key) => new(key, [.. key, 0]);
}

/// <summary>What a node knows about one version of a grain's rows. It never changes.</summary>
/// <param name="Header">Identifies the version.</param>
/// <param name="Rows">Some rows of that version.</param>
/// <param name="Complete">The ranges in which no other row exists, as rows from each start to its end. They neither overlap nor touch.</param>
sealed record KnownRows(ByteString Header, IRowReader Rows, IRowReader Complete)
{
    static readonly IRowReader NoRows = new MemoryRowStore().Capture();

    public static KnownRows Nothing(ByteString header) => new(header, NoRows, NoRows);

    /// <summary>Returns whether it is known that a row has a value, or that it does not exist.</summary>
    public bool TryFind(byte[] key, out ByteString? value) =>
        Rows.TryGet(key, out value) || !CompletePartOf(RowRange.Of(key), backwards: false).IsEmpty;

    /// <summary>Returns the part with which a scan of a range begins, as far as all its rows are known. That part can be empty.</summary>
    public RowRange CompletePartOf(RowRange range, bool backwards)
    {
        var startsBefore = backwards ? range.To : RowRange.Of(range.From).To;
        foreach (var (start, value) in Complete.Read([], startsBefore, backwards: true).Take(1))
        {
            var end = value.ToByteArray();
            var reachesEnd = BytesOrder.Compare(end, range.To) >= 0;
            if (!backwards) return reachesEnd ? range : range with { To = end };
            if (reachesEnd) return BytesOrder.Compare(start, range.From) <= 0 ? range : range with { From = start };
        }

        return new RowRange([], []);
    }
}
