using ActorCluster.Grains.Features.Indexes;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Tests.Collections;
using ActorCluster.Indexes;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Merging;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Tables.Tests;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests.Indexes;

/// <summary>Compares a partition's index with its states after every step of random histories, in memory and on disk.</summary>
public sealed class IndexStorageTests
{
    const string Kind = "number";

    static readonly int Seeds = Sweep.Seeds(usual: 10, large: 100);
    static readonly GrainKinds Kinds = new GrainKinds().Add<NumberGrain>(Kind);
    static readonly GrainIndexDefinition Index = Kinds.IndexesOf(Kind)[0];

    ulong _version;

    [Fact]
    public void A_lack_of_memory_is_not_reported_as_the_error_of_a_grain()
    {
        var options = new GrainKindOptions { StateVersion = 1, Migrate = (_, _) => throw new InsufficientMemoryException() };
        var kinds = new GrainKinds().Add<NumberGrain>(Kind).Configure(Kind, options);
        var request = new ComputeIndexValues { Kind = Kind, Id = kinds.IndexesOf(Kind)[0].Id };
        request.Grains.Add(new UnindexedGrain { Identity = "a", State = new Int64Value { Value = 1 }.ToByteString() });

        Assert.True(MemoryShortage.Caused(Assert.ThrowsAny<Exception>(() => kinds.Compute(request))));
    }

    [Fact]
    public void Reads_are_exact_at_every_step_of_builds_drops_imports_splits_and_merges()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var (random, part) = (new Random(seed), new GrainStatePart());
            for (var round = 0u; round < 3; round++)
            {
                Churn(part, HashRange.All, random);
                var (lower, upper) = HashRange.All.DivideAt(1UL << 63);
                var other = CollectionStorageTests.Restored(part.Divide(new Division(0, lower, upper, new GroupId(2000 + (2 * round)))));
                part.Hold(lower);
                other.Hold(upper);
                Churn(part, lower, random);
                Churn(other, upper, random);
                var union = new Union(0, lower, 1, upper, new GroupId(2001 + (2 * round)));
                part = CollectionStorageTests.Restored(part.Unite(part.Capture(), other.Capture(), union));
            }
        }
    }

    [Fact]
    public void An_index_on_disk_continues_from_the_files_of_a_snapshot()
    {
        using var disk = new TestDisk();
        var (random, part) = (new Random(1), new GrainStatePart(disk.NewStore()));
        for (var round = 0; round < 3; round++)
        {
            Churn(part, HashRange.All, random);
            var (before, restore) = (part.Capture().ToList(), part.BeginRestore());
            restore.Rows!.AddFiles(disk.Keep(((IPartitionPart)part).Rows!));
            restore.Complete();
            Assert.Equal(before, part.Capture());
        }
    }

    [Fact]
    public void A_build_reports_its_progress_and_a_drop_leaves_nothing_behind()
    {
        const int grains = (IndexLimits.GrainsPerStep * IndexLimits.StepsPerQuery) + 1;
        var part = new GrainStatePart();
        for (var i = 0; i < grains; i++) Write(part, $"{i}", i, carriesValues: true);
        var (rows, bytes, chunks) = (((IPartitionPart)part).Rows!, part.Bytes, part.Capture().ToList());
        Apply(part, new GrainIndexCommand { Define = Index });
        Assert.Null(IndexStep.ToComplete(rows, HashRange.All, part.Indexes.All.Single()));

        Apply(part, NextStep(part, HashRange.All, IndexLimits.GrainsPerStep));
        Write(part, "0", 7, carriesValues: false);
        var status = IndexProgress.Of(rows, HashRange.All, part.Indexes.All.Single());
        Assert.Equal((256UL, grains - 256UL, 1UL), (status.Scanned, status.Remaining, status.Pending));

        _version = 0;
        Write(part, "0", 0, carriesValues: false);
        Apply(part, new GrainIndexCommand { Drop = true });
        while (part.Indexes.All.Any()) Apply(part, NextStep(part, HashRange.All, IndexLimits.GrainsPerStep));
        Assert.Equal(bytes, part.Bytes);
        Assert.Equal(chunks, part.Capture());
    }

    /// <summary>Applies random commands. The steps of the builder are applied late and twice, as after a change of the leader.</summary>
    void Churn(GrainStatePart part, HashRange range, Random random)
    {
        var (planned, backup) = (new GrainIndexCommand { Define = Index }, part.Capture().ToList());
        for (var step = 0; step < 100; step++)
        {
            var identity = $"{random.Next(20)}";
            switch (random.Next(100))
            {
                case < 45: Write(part, identity, random.Next(-5, 5), carriesValues: random.Next(3) > 0); break;
                case < 55: Turn(part, new() { Identity = identity, Effects = new TurnEffects { DeleteState = random.Next(2) == 0 } }); break;
                case < 75: Apply(part, planned); break;
                case < 94: planned = NextStep(part, range, random.Next(1, 10)); break;
                case < 96: part.Tidy(5); break;
                case < 98: backup.ForEach(chunk => part.Import(chunk, range, new ApplyContext(++_version, 1, 0))); break;
                default: Apply(part, new GrainIndexCommand { Drop = true }); break;
            }

            AssertExact(part, range);
            if (step % 10 == 0) AssertExact(CollectionStorageTests.Restored(part.Capture()), range);
        }
    }

    static void AssertExact(GrainStatePart part, HashRange range)
    {
        using var rows = part.CaptureRows();
        var missing = IndexStep.ToComplete(rows, range, IndexRows.ReadIndex(rows, Index))!;
        var reader = new IndexReader(rows, range, Index.Id, [.. missing.SelectMany(step => Kinds.Compute(step.Missing).Values)]);
        var expected = IndexRows.ReadGrains(rows, Kind, "").Where(grain => range.Contains(grain.Identity))
            .Select(grain => (grain.Identity, Int32Value.Parser.ParseFrom(grain.Grain.State).Value)).OrderBy(grain => grain.Value).ToList();
        Assert.Equal(expected.Select(grain => grain.Identity), reader.Read([], IndexEncoding.After([])).Select(entry => entry.Identity));
        var (from, to) = (IndexEncoding.Encode(GrainIndexType.Integer, -2), IndexEncoding.Encode(GrainIndexType.Integer, 2));
        Assert.Equal(
            expected.Where(grain => grain.Value is >= -2 and < 2).Select(grain => grain.Identity).Reverse(),
            reader.Read(from, to, backwards: true).Select(entry => entry.Identity));
        if (!part.Indexes.All.Any()) Assert.Empty(rows.Read(IndexRows.AllDerived.From, IndexRows.AllDerived.To));
    }

    static GrainIndexCommand NextStep(GrainStatePart part, HashRange range, int grains)
    {
        if (part.Indexes.All.SingleOrDefault() is not { } stored) return new GrainIndexCommand { Define = Index };
        using var rows = part.CaptureRows();
        if (stored.Phase == GrainIndexPhase.Ready)
            return new GrainIndexCommand { Values = { Kinds.Compute(IndexStep.OfPending(rows, range, Index, "").Missing).Values } };
        var scan = new GrainIndexScan { Phase = stored.Phase, From = stored.Cursor };
        if (IndexRows.ReadGrains(rows, Kind, stored.Cursor).ElementAtOrDefault(grains).Identity is { } to) scan.To = to;
        var values = Kinds.Compute(IndexStep.OfGrains(rows, range, Index, stored.Cursor).Missing).Values;
        return new GrainIndexCommand { Scan = scan, Values = { values.Take(grains) } };
    }

    void Write(GrainStatePart part, string identity, int number, bool carriesValues)
    {
        var turn = new GrainCommand { Identity = identity, HasState = true, State = new Int32Value { Value = number }.ToByteString() };
        if (carriesValues) turn.IndexValues = Kinds.IndexValuesOf(Kind, turn.State, 0);
        if (number % 2 == 0) turn.Effects = new TurnEffects();
        Turn(part, turn);
    }

    void Turn(GrainStatePart part, GrainCommand turn)
    {
        (turn.Kind, turn.Epoch, turn.BaseVersion) = (Kind, new Epoch(1, 1, 1).ToMessage(), part.Find(Kind, turn.Identity).Version);
        Assert.True(part.Apply(turn, new ApplyContext(++_version, 1, 0)).Failure is null or { Code: ErrorCode.WrongPartition });
    }

    void Apply(GrainStatePart part, GrainIndexCommand command) =>
        part.Apply(new GrainCommand { Index = new GrainIndexCommand(command) { Kind = Kind, Id = Index.Id } }, new ApplyContext(++_version, 1, 0));

    [GrainIndex(nameof(Int32Value.Value))]
    sealed class NumberGrain : ReplicatedGrain<Int32Value>;
}
