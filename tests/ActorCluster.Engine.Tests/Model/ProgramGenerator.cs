using ActorCluster.Raft;

namespace ActorCluster.Engine.Tests.Model;

/// <summary>
/// Generates a random tree of steps, and prunes it until the rules determine its result. Each program uses a random
/// subset of the features, so that rare combinations occur more often than with fixed weights.
/// </summary>
sealed class ProgramGenerator
{
    const int MaxDepth = 5;
    const int StepsPerRequest = 12;

    /// <summary>Keeps a program well within the request timeout, even if nothing in it overlaps.</summary>
    const int MaxSteps = 100;

    readonly Xoshiro256 _random;
    readonly Target[] _grains;
    readonly Op[] _ops;
    readonly Method[] _methods;
    readonly Origin[] _origins;
    int _budget;

    ProgramGenerator(ulong seed, Offer offer)
    {
        _random = new Xoshiro256(seed);
        _grains = Many(2, 4, number => new Target(number, Pick(offer.Forms), _random.Chance(0.5)));
        Op[] optional =
        [
            Op.Update, Op.Mutate, Op.Delay, Op.Throw, Op.Throw, Op.Try, Op.Parallel, Op.Block, Op.InvalidCall,
            Op.Keep, Op.Deactivate, Op.StayActive, Op.SetContext,
        ];
        _ops = [Op.Call, Op.Call, Op.Call, Op.Write, Op.Write, Op.Read, .. Favor(optional, 4)];
        _methods = [Method.Plain, .. Favor(offer.Methods, 3)];
        _origins = [Origin.Await, Origin.Await, .. _random.Chance(0.6) ? Favor(offer.Origins, 2) : []];
    }

    /// <summary>Returns the program of a seed. For a workload, that is the first relevant one of a sequence that the seed determines.</summary>
    public static Step Generate(ulong seed, Conditions conditions) => Enumerable.InfiniteSequence(seed, 1UL << 32)
        .Select(candidate => GenerateOne(candidate, conditions))
        .First(program => conditions.Workload?.IsRelevant(program) != false);

    static Step GenerateOne(ulong seed, Conditions conditions)
    {
        var generator = new ProgramGenerator(seed, conditions.Workload is null ? Offer.All : Offer.Covered);
        var id = 0;
        var rounds = generator.Many(1, 3, _ => generator.Round());
        var program = new Step(Op.Try, rounds);
        if (conditions.Workload is { } workload) program = workload.Adapt(program, generator._random);
        program = program.Map(step => step with { Id = id++ });
        while (program.Flatten().ElementAtOrDefault(MaxSteps) is { } excess) program = program.Replace(excess);
        while (conditions.FindUnspecified(program) is { } step) program = program.Replace(step);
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
        return new Step(Op.Parallel, [first, .. Many(1, 3, copy => _random.Chance(0.6) ? Copy(first, copy) : branch())]);
    }

    /// <summary>A copy may start at a grain of its own, so that the contention arises further down.</summary>
    Step Copy(Step branch, int copy)
    {
        if (_random.Chance(0.5)) return branch;
        var first = branch.Targets().First();
        return branch.Retarget(first, first with { Number = first.Number + ((copy + 1) * _grains.Length) });
    }

    Step Call(Step[] chain, int depth, bool mustAwait = false, Origin? required = null)
    {
        var origin = required ?? Pick(_origins);
        if ((mustAwait || chain is []) && origin != Origin.AwaitOnce) origin = Origin.Await;
        var target = origin is Origin.Timer or Origin.DelegateTimer or Origin.Reminder ? chain[^1].Target : PickTarget(chain);
        // Events and delegates have few forms of handler, so the favored methods would rarely include them.
        var offered = origin is Origin.Event or Origin.DelegateTimer ? Enum.GetValues<Method>() : _methods;
        Method[] methods = [.. offered.Where(method => target.Form.Has(method, origin)).DefaultIfEmpty()];
        var call = new Step(Op.Call, []) { Target = target, Method = Pick(methods), Origin = origin };
        return call with { Body = Body([.. chain, call], depth) };
    }

    Target PickTarget(Step[] chain) => chain is [.., var handler] && _random.Chance(0.7)
        ? Pick([.. _grains.Where(grain => grain != handler.Target)])
        : Pick(_grains);

    /// <summary>The steps that end a body come last, so that the others are reached.</summary>
    Step[] Body(Step[] chain, int depth) =>
    [
        .. Many(1, _budget > 0 ? 3 : 1, _ => Next(chain, depth + 1))
            .SelectMany(step => Surround(step, chain))
            .OrderBy(step => step.Op is Op.Throw or Op.InvalidCall || step.Origin == Origin.Discard),
    ];

    /// <summary>Adds the steps that make a step's effect visible, such as a throw after it, or a second event that must not overtake it.</summary>
    Step[] Surround(Step step, Step[] chain) => step.Op switch
    {
        Op.Keep when _random.Chance(0.7) => [Next(chain, MaxDepth), step, Next(chain, MaxDepth), new(Op.Throw, [])],
        Op.Try when step.Body is [{ Op: Op.Block } block] => [step with { Body = [WithEvent(block, chain)] }],
        Op.SetContext => [WithReadsOfContext(step), new(Op.ReadContext, [])],
        Op.Call when step.Origin == Origin.KeyedEvent && _random.Chance(0.5) => [step, step],
        Op.Call when step.IsAwaited() && step.Body is [.., { Op: Op.Throw }] && _random.Chance(0.3) => [new(Op.Try, [step])],
        _ => [step],
    };

    /// <summary>Publishes at the start of a block. If the block aborts and its turn commits, the event must not arrive.</summary>
    Step WithEvent(Step block, Step[] chain) =>
        block with { Body = [.. Surround(Call(chain, MaxDepth, required: Origin.KeyedEvent), chain), .. block.Body] };

    static Step WithReadsOfContext(Step step)
    {
        Step[] body = [.. step.Body.Select(WithReadsOfContext)];
        var needsRead = step.Op == Op.Call && step.IsAwaited() && body is not [{ Op: Op.ReadContext }, ..];
        return step with { Body = needsRead ? [new(Op.ReadContext, []), .. body] : body };
    }

    Step Next(Step[] chain, int depth)
    {
        var op = --_budget < 0 || depth >= MaxDepth ? Pick([Op.Write, Op.Write, Op.Read]) : Pick(_ops);
        var store = _random.Chance(0.3) ? Store.Rows : Store.State;
        var step = op switch
        {
            Op.Call => Call(chain, depth),
            Op.Parallel => Parallel(() => Call(chain, depth, mustAwait: true)),
            Op.SetContext => new Step(op, [Call(chain, depth, mustAwait: true)]),
            Op.Try => new Step(op, Body(chain, depth)),
            Op.Block => new Step(op, [Next(chain, MaxDepth), Call(chain, depth, mustAwait: true), .. Body(chain, depth)]),
            Op.Update => new Step(op, [_random.Chance(0.4) ? new Step(Op.Delay, []) : Call(chain, depth)]) { Store = store },
            Op.Read or Op.Write or Op.Mutate => new Step(op, []) { Store = store },
            _ => new Step(op, []),
        };
        return op is Op.Block or Op.InvalidCall && _random.Chance(0.5) ? new Step(Op.Try, [step]) : step;
    }

    T Pick<T>(T[] items) => items[_random.Next(items.Length)];

    /// <summary>Picks a few items, and gives each of them double weight.</summary>
    T[] Favor<T>(T[] items, int max) => [.. Many(1, max, _ => Pick(items)).SelectMany(item => Enumerable.Repeat(item, 2))];

    T[] Many<T>(int min, int max, Func<int, T> create) => [.. Enumerable.Range(0, min + _random.Next(max - min + 1)).Select(create)];

    /// <summary>The features from which a program picks its own.</summary>
    sealed record Offer(Form[] Forms, Method[] Methods, Origin[] Origins)
    {
        public static readonly Offer All = new(Enum.GetValues<Form>(), Enum.GetValues<Method>(), Enum.GetValues<Origin>());

        /// <summary>Lacks what guarantee G12 does not cover, because pruning that would leave few nested calls.</summary>
        public static readonly Offer Covered = new(
            [.. All.Forms.Except([Form.InMemory, Form.Reentrant])],
            [.. All.Methods.Except([Method.Reentrant])],
            [.. All.Origins.Except([Origin.Timer, Origin.DelegateTimer, Origin.OneWay, Origin.Discard])]);
    }
}
