using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;

namespace ActorCluster.Grains.Tests.Collections;

/// <summary>Compares what an activation reads through its cache with the rows of its leader.</summary>
public sealed class RemoteRowsTests
{
    const string Grain = "shelf/a";

    static readonly byte[] Prefix = CollectionKeys.PrefixOf(Grain);

    readonly MemoryRowStore _stored = new();
    readonly Dictionary<ByteString, IRowReader> _versions = [];
    readonly FakeTimeProvider _time = new();
    int _requests;

    [Theory]
    [InlineData(0)]
    [InlineData(20_000)]
    [InlineData(10_000_000)]
    public void Every_version_has_the_rows_of_the_leader(int budget)
    {
        for (var seed = 0; seed < 20; seed++)
        {
            var random = new Random(seed);
            List<(RemoteRows Remote, IRowReader Expected)> versions = [(Open(rows: 600, budget), _stored.Capture())];
            for (var step = 0; step < 300; step++)
            {
                if (random.Next(4) == 0) versions.Add((versions[^1].Remote.After(Commit(RandomChanges(random))), _stored.Capture()));
                if (random.Next(40) == 0) _time.Advance(2 * LiveStateBudget.SweepInterval);
                var (remote, expected) = versions[^Math.Min(versions.Count, random.Next(4) == 0 ? 3 : 1)];
                Compare(remote, expected, random);
            }
        }
    }

    [Fact]
    public void One_request_fetches_a_small_grain_and_its_own_changes_need_none()
    {
        var remote = Open(rows: 100, budget: 1_000_000);

        Assert.All(Enumerable.Range(0, 200), row => Assert.Equal(row < 100, remote.TryGet(Stored(row), out _)));
        remote = remote.After(Commit([RowOf(150), new() { Key = KeyOf(0) }, new() { Key = KeyOf(1) }]));

        Assert.Equal((99, 1), (remote.Read(Stored(0), Stored(200)).Count(), _requests));
    }

    [Theory]
    [InlineData(1_000_000, 0, false)]
    [InlineData(1_000_000, 2, true)]
    [InlineData(100_000, 0, true)]
    public void Rows_stay_cached_only_within_the_budget_and_while_they_are_used(int budget, int idleSweeps, bool fetchesAgain)
    {
        var remote = Open(rows: 600, budget);
        Assert.Equal(600, remote.Read(Stored(0), Stored(1000)).Count());
        _time.Advance(idleSweeps * LiveStateBudget.SweepInterval);
        _requests = 0;

        Assert.Equal(600, remote.Read(Stored(0), Stored(1000), backwards: true).Count());

        Assert.Equal(fetchesAgain, _requests > 0);
    }

    static void Compare(RemoteRows remote, IRowReader expected, Random random)
    {
        var key = Stored(random.Next(800));
        Assert.Equal((expected.TryGet(key, out var value), value), (remote.TryGet(key, out var found), found));

        var first = random.Next(800);
        var (from, to) = (Stored(first), Stored(first + random.Next(random.Next(8) == 0 ? 400 : 10)));
        var (backwards, count) = (random.Next(2) == 0, random.Next(300));
        Assert.Equal(Scan(expected), Scan(remote));

        IEnumerable<string> Scan(IRowReader rows) =>
            [.. rows.Read(from, to, backwards).Take(count).Select(row => $"{Convert.ToHexString(row.Key)} {row.Value.ToStringUtf8().Trim()}")];
    }

    static ByteString KeyOf(int row) => ByteString.CopyFrom(2, (byte)(row / 8), (byte)(row % 8));

    static byte[] Stored(int row) => CollectionKeys.Stored(Prefix, KeyOf(row));

    CollectionRow RowOf(int row) => new() { Key = KeyOf(row), Value = ByteString.CopyFromUtf8($"{_versions.Count,300}") };

    List<CollectionRow> RandomChanges(Random random) => [.. Enumerable.Range(0, 1 + random.Next(20))
        .Select(_ => random.Next(2) == 0 ? RowOf(random.Next(800)) : new CollectionRow { Key = KeyOf(random.Next(800)) })];

    RemoteRows Open(int rows, int budget)
    {
        var header = Commit(Enumerable.Range(0, rows).Select(RowOf)).RowsHeader;
        return new RemoteRows(Prefix, new RowCache(header, new LiveStateBudget(budget, _time)), _time, Serve);
    }

    TurnEffects Commit(IEnumerable<CollectionRow> changes)
    {
        var effects = new TurnEffects { Rows = { changes }, RowsHeader = ByteString.CopyFromUtf8($"{_versions.Count}") };
        new CollectionStore(_stored).Apply(Grain, effects);
        _versions[effects.RowsHeader] = _stored.Capture();
        return effects;
    }

    PlacedReply Serve(ReadCollectionRows read)
    {
        _requests++;
        return LentCollections.ReadFrom(_versions[read.RowsHeader], Prefix, read);
    }
}
