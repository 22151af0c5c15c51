using ActorCluster.Raft;

namespace ActorCluster.Engine.Tests.Model.Data;

/// <summary>Generates a data program. Each one uses only a few of the features, so that a failure points to its cause.</summary>
sealed class DataGenerator
{
    const int FewRows = 4;
    const int ManyRows = 100;

    static readonly DataOp[][] Features =
    [
        [DataOp.Threads],
        [DataOp.Threads, DataOp.Threads, DataOp.Send, DataOp.Append, DataOp.Remind],
        [DataOp.KeepOne, DataOp.AddToOne],
        [DataOp.KeepMany, DataOp.AddToMany],
        [DataOp.Timer, DataOp.TimerByKey],
        [DataOp.Background, DataOp.BackgroundByKey],
    ];

    readonly Xoshiro256 _random;
    readonly DataProgram _empty;
    readonly DataOp[] _ops;
    int _lastId;

    DataGenerator(ulong seed)
    {
        _random = new Xoshiro256(seed);
        // Consecutive seeds go through all pairs of a type and a feature.
        var types = Enum.GetValues<CounterType>();
        var (round, type) = Math.DivRem((int)seed, types.Length);
        _empty = new(types[type], _random.Chance(0.25) ? ManyRows : FewRows, []);
        DataOp[] favored = [.. Features[round % Features.Length], .. _random.Chance(0.5) ? Pick(Features) : []];
        _ops = [DataOp.Read, DataOp.Add, .. favored, .. favored];
    }

    public static DataProgram Generate(ulong seed)
    {
        var generator = new DataGenerator(seed);
        return generator._empty with { Turns = generator.Many(3, 10, generator.Turn) };
    }

    DataStep[] Turn()
    {
        var steps = Many(1, 2, () => Step(Pick(_ops)));
        // A throw does not undo a change to an old copy, so the rules leave open which later turn reports it.
        var mayThrow = !steps.Any(step => step.Op is DataOp.AddToOne or DataOp.AddToMany);
        return mayThrow && _random.Chance(0.1) ? [.. steps, Step(DataOp.Throw)] : steps;
    }

    DataStep Step(DataOp op) => op switch
    {
        DataOp.Threads => new(op, ++_lastId, [], Threads()),
        DataOp.KeepMany => new(op, ++_lastId, [.. CountersIn(PickStore())], []),
        _ => Step(op, Pick([.. CountersIn(PickStore())])),
    };

    DataStep Step(DataOp op, Counter counter)
    {
        var usesCounter = op is not (DataOp.Append or DataOp.Send or DataOp.Remind or DataOp.Throw or DataOp.AddToOne or DataOp.AddToMany);
        return new(op, ++_lastId, usesCounter ? [counter] : [], []);
    }

    /// <summary>Most threads of a step do the same, because those contend for the same part of the turn.</summary>
    DataStep[] Threads()
    {
        DataOp[] ops = [DataOp.Add, DataOp.Add, DataOp.Add, DataOp.Read, DataOp.Append, DataOp.Send, DataOp.Remind];
        var usualOp = Pick(ops);
        var usualStore = PickStore();
        var index = 0;
        return Many(2, DataProgram.CountersInState, () => _random.Chance(0.8)
            ? Step(usualOp, new(usualStore, index++))
            : Step(Pick(ops), new(PickStore(), index++)));
    }

    IEnumerable<Counter> CountersIn(Store store) => _empty.Counters.Where(counter => counter.Store == store);

    Store PickStore() => Pick(Enum.GetValues<Store>());

    T Pick<T>(T[] items) => items[_random.Next(items.Length)];

    T[] Many<T>(int min, int max, Func<T> create) => [.. Enumerable.Range(0, min + _random.Next(max - min + 1)).Select(_ => create())];
}
