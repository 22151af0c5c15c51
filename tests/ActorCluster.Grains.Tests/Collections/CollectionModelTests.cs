using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Tables.Tests;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests.Collections;

/// <summary>Compares durable collections with those of .NET, through failed turns, batches, lost batches, restarts and snapshots.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class CollectionModelTests
{
    static readonly int Seeds = Sweep.Seeds(usual: 2, large: 100);

    [Fact]
    public void In_memory_they_behave_like_the_collections_of_dotnet()
    {
        for (var seed = 1; seed <= Seeds; seed++) Run(seed, new MemoryRowStore());
    }

    [Fact]
    public void On_disk_they_behave_like_the_collections_of_dotnet()
    {
        using var disk = new TestDisk();
        for (var seed = 1; seed <= Seeds; seed += 4) Run(-seed, disk.NewRestlessStore(400));
    }

    static void Run(int seed, IRowStore rows)
    {
        var (random, rig) = (new Random(seed), new CollectionRig(new GrainStatePart(rows)));
        List<Model> models = [new()]; // the committed one, followed by one for each uncommitted turn
        List<(Func<Action<ScriptGrain>, TurnResult> Run, Model Expected)> readers = [];
        for (var step = 0; step < 400; step++)
        {
            var (model, fails) = (models[^1].Clone(), random.Next(8) == 0);
            var result = rig.Try(grain =>
            {
                grain.Number = model.Number = step + 1;
                for (var i = random.Next(12); i > 0; i--) model.Change(grain, random);
                if (random.Next(4) == 0) model.Check(grain);
                if (fails) throw new IOException("planned");
            });
            if (fails) CollectionRig.Failed(result, "planned");
            else CollectionRig.Succeeded(result);
            if (!fails) models.Add(model);
            if (random.Next(4) == 0) readers.Add((rig.BeginRead(), models[0]));

            var next = random.Next(40);
            if (next < 12)
            {
                var count = random.Next(rig.Uncommitted + 1);
                rig.Commit(count, whenApplied: () => rig.Read(models[0].Check));
                models.RemoveRange(0, count);
            }
            else if (next < 15)
            {
                foreach (var (run, expected) in readers) CollectionRig.Succeeded(run(expected.Check));
                readers.Clear();
                models.RemoveRange(1, models.Count - 1);
                if (next == 12) new CollectionRig(CollectionStorageTests.Restored(rig.Part.Capture())).Read(models[0].Check);
                if (next == 13) rig.Activate();
                else rig.Discard();
            }
            else if (next == 15)
            {
                ((IPartitionPart)rig.Part).Sweep(random.Next(1, 20));
            }
        }

        rig.Commit();
        rig.Activate();
        rig.Read(models[^1].Check);
    }

    sealed class Model
    {
        public long Number { get; set; }

        SortedDictionary<string, int> Stocks { get; init; } = new(StringComparer.Ordinal);

        List<int> Numbers { get; init; } = [];

        Queue<string> Jobs { get; init; } = [];

        public Model Clone() => new() { Number = Number, Stocks = new(Stocks, StringComparer.Ordinal), Numbers = [.. Numbers], Jobs = new(Jobs) };

        public void Change(ScriptGrain grain, Random random)
        {
            var (key, other, value, index) = (Key(random), Key(random), random.Next(1000), random.Next(Numbers.Count + 1));
            switch (random.Next(16))
            {
                case 0 or 1:
                    (grain.Products[key], Stocks[key]) = (new Product { Stock = value }, value);
                    break;
                case 2:
                    Assert.Equal(Stocks.TryAdd(key, value), grain.Products.TryAdd(key, new Product { Stock = value }));
                    break;
                case 3:
                    Assert.Equal(Stocks.Remove(key), grain.Products.Remove(key));
                    break;
                case 4:
                    Assert.Equal(Stocks.ContainsKey(key), grain.Products.TryGetValue(key, out var product));
                    if (product is not null) product.Stock = Stocks[key] = value;
                    break;
                case 5:
                    var range = Stocks.Keys.Where(k => string.CompareOrdinal(k, key) >= 0 && string.CompareOrdinal(k, other) < 0).ToList();
                    Assert.Equal(range, grain.Products.Range(key, other).Select(entry => entry.Key));
                    Assert.Equal(Enumerable.Reverse(range), grain.Products.Range(key, other, descending: true).Select(entry => entry.Key));
                    Assert.Equal(Stocks.Keys, grain.Products.Before(key).Reverse().Concat(grain.Products.From(key)).Select(entry => entry.Key));
                    break;
                case 6:
                    foreach (var (found, entry) in grain.Products.From(key).Take(3))
                    {
                        if (entry.Stock % 5 == 0) Assert.Equal(Stocks.Remove(found), grain.Products.Remove(found));
                        else Assert.Equal(++Stocks[found], ++entry.Stock);
                    }

                    break;
                case 7 or 8:
                    Numbers.Insert(index, value);
                    grain.Numbers.Insert(index, value);
                    break;
                case 9 when index < Numbers.Count:
                    Numbers.RemoveAt(index);
                    grain.Numbers.RemoveAt(index);
                    break;
                case 10 when index < Numbers.Count:
                    Assert.Equal(Numbers[index], grain.Numbers[index]);
                    grain.Numbers[index] = Numbers[index] = value;
                    Assert.Equal(Numbers.Skip(index).Take(5), grain.Numbers.Range(index, 5));
                    break;
                case 11 or 12:
                    Jobs.Enqueue(key);
                    grain.Jobs.Enqueue(new StringValue { Value = key });
                    break;
                case 13 or 14:
                    Assert.Equal(Jobs.TryDequeue(out var expected), grain.Jobs.TryDequeue(out var job));
                    Assert.Equal(expected, job?.Value);
                    break;
                case 15 when value < 150:
                    Action[] clear = [Stocks.Clear, grain.Products.Clear, Numbers.Clear, grain.Numbers.Clear, Jobs.Clear, grain.Jobs.Clear];
                    foreach (var action in clear.Skip(value % 3 * 2).Take(2)) action();
                    break;
            }
        }

        public void Check(ScriptGrain grain)
        {
            Assert.Equal(Number, grain.Number);
            Assert.Equal((Stocks.Count, Numbers.Count, Jobs.Count), (grain.Products.Count, grain.Numbers.Count, grain.Jobs.Count));
            Assert.Equal(Stocks.Select(entry => (entry.Key, entry.Value)), grain.Products.Select(entry => (entry.Key, entry.Value.Stock)));
            Assert.Equal(Numbers, grain.Numbers.ToList());
            Assert.Equal(Jobs, grain.Jobs.Select(job => job.Value));
        }

        /// <summary>Includes the empty key, and keys that begin with other keys.</summary>
        static string Key(Random random) => new(random.GetItems<char>("\0ab\uffff", random.Next(4)));
    }
}
