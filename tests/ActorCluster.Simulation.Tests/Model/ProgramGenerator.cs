using ActorCluster.Raft;

namespace ActorCluster.Simulation.Tests.Model;

/// <summary>
/// Generates a random tree of steps, and prunes it until the rules determine its result. Each program uses a random
/// subset of the features, so that rare combinations occur more often than with fixed weights.
/// </summary>
sealed class ProgramGenerator
{
    const int MaxDepth = 5;
    const int StepsPerRequest = 12;

    readonly Xoshiro256 _random;
    readonly Target[] _grains;
    readonly Op[] _ops;
    readonly Method[] _methods;
    readonly Origin[] _origins;
    int _budget;

    ProgramGenerator(ulong seed)
    {
        _random = new Xoshiro256(seed);
        _grains = Many(2, 4, number => new Target(number, Pick(Enum.GetValues<Form>()), _random.Chance(0.5)));
        Op[] optional = [Op.Update, Op.Mutate, Op.Delay, Op.Throw, Op.Try, Op.Parallel, Op.Block];
        _ops = [Op.Call, Op.Call, Op.Call, Op.Write, Op.Write, Op.Read, .. Some(optional, 0.6), .. Some([Op.InvalidCall], 0.1)];
        _methods = [Method.Plain, .. Some(Enum.GetValues<Method>(), 0.5)];
        _origins = [Origin.Await, Origin.Await, Origin.Await, .. Some(Enum.GetValues<Origin>(), 0.25)];
    }

    public static Step Generate(ulong seed)
    {
        var generator = new ProgramGenerator(seed);
        var id = 0;
        var rounds = generator.Many(1, 3, _ => generator.Round());
        var program = new Step(Op.Try, rounds).Map(step => step with { Id = id++ });
        while (SequentialModel.FindUnspecified(program) is { } step) program = program.Replace(step);
        return program;
    }

    Step Round() => _random.Chance(0.5) ? Request() : Parallel(Request);

    Step Request()
    {
        _budget = StepsPerRequest;
        var request = _random.Chance(0.1) ? new Step(Op.Block, Many(1, 3, _ => Call([], 1))) : Call([], 0);
        return new Step(Op.Try, [request]);
    }

    /// <summary>Identical branches contend for the same grains.</summary>
    Step Parallel(Func<Step> branch)
    {
        var first = branch();
        return new Step(Op.Parallel, [first, .. Many(1, 3, _ => _random.Chance(0.5) ? first : branch())]);
    }

    Step Call(Step[] chain, int depth, bool mustAwait = false)
    {
        var origin = Pick(_origins);
        if ((mustAwait || chain is []) && origin != Origin.AwaitOnce) origin = Origin.Await;
        var target = origin is Origin.Timer or Origin.Reminder ? chain[^1].Target : Pick(_grains);
        Method[] methods = [.. _methods.Where(method => target.Form.Has(method, origin)).DefaultIfEmpty()];
        var call = new Step(Op.Call, []) { Target = target, Method = Pick(methods), Origin = origin };
        return call with { Body = Body([.. chain, call], depth) };
    }

    Step[] Body(Step[] chain, int depth) => Many(1, _budget > 0 ? 3 : 1, _ => Next(chain, depth + 1));

    Step Next(Step[] chain, int depth)
    {
        var op = --_budget < 0 || depth >= MaxDepth ? Pick([Op.Write, Op.Write, Op.Read]) : Pick(_ops);
        var store = _random.Chance(0.3) ? Store.Rows : Store.State;
        return op switch
        {
            Op.Call => Call(chain, depth),
            Op.Parallel => Parallel(() => Call(chain, depth, mustAwait: true)),
            Op.Try or Op.Block => new Step(op, Body(chain, depth)),
            Op.Update => new Step(op, [_random.Chance(0.6) ? new Step(Op.Delay, []) : Call(chain, depth)]) { Store = store },
            Op.Read or Op.Write or Op.Mutate => new Step(op, []) { Store = store },
            _ => new Step(op, []),
        };
    }

    T Pick<T>(T[] items) => items[_random.Next(items.Length)];

    T[] Some<T>(T[] items, double probability) => [.. items.Where(_ => _random.Chance(probability))];

    T[] Many<T>(int min, int max, Func<int, T> create) => [.. Enumerable.Range(0, min + _random.Next(max - min + 1)).Select(create)];
}
