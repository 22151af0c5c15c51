using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Model;

/// <summary>The marks of a cell after its program has ended.</summary>
sealed record Content(Cell Cell, int[] Marks, string When)
{
    public override string ToString() => $"{When}, {Cell} is [{string.Join(", ", Marks)}]";
}

/// <summary>A dead letter, or an event that has parked its key.</summary>
sealed record UndeliveredMessage(Target Receiver, string Reason);

/// <summary>What a program did on the real runtime.</summary>
sealed class Outcome
{
    /// <inheritdoc cref="Step.Tenant"/>
    public int Tenant { get; init; }

    public Observation[] Replies { get; set; } = [];

    public List<Content> Contents { get; } = [];

    /// <summary>Gets the messages that are no longer retried. They are only recorded for a <see cref="Workload"/>.</summary>
    public List<UndeliveredMessage> Undelivered { get; } = [];

    /// <summary>Gets whether each grain was on the list of active grains after the program had ended.</summary>
    public Dictionary<Target, bool> IsListed { get; } = [];

    /// <summary>Gets whether the nodes ran with the option <c>OriginalExceptions</c>.</summary>
    public bool HasOriginalExceptions { get; init; }

    /// <summary>Gets whether the run had faults, so that handlers may have run again and grains may have lost their activations.</summary>
    public bool MayRunAgain { get; init; }

    /// <summary>Gets or sets a failure that no program may cause.</summary>
    public string? Error { get; set; }
}

/// <summary>Runs programs concurrently on one simulated cluster, each with its own grains.</summary>
sealed class ProgramRunner(GrainCluster cluster, Step program, Outcome outcome)
{
    const int ProgramsPerCluster = 50;

    public static readonly TimeSpan ElectionTime = TimeSpan.FromSeconds(1);
    static readonly TimeSpan BackgroundTime = TimeSpan.FromSeconds(3);

    public static readonly GrainSimulationOptions Options = new()
    {
        Nodes = 3,
        Partitions = 2,
        Faults = [],
        IsNetworkReliable = true,
        Grains = new() { DeadLetterAfter = TimeSpan.FromMilliseconds(200), IsMemoryShort = () => false },
    };

    // Registration costs more than a program, so all clusters share the kinds.
    static readonly ClusterClock Clock = new();
    static readonly GrainKinds Kinds = Forms.Register(Clock);

    IGrainCaller Client => cluster.Client(program.Tenant % Options.Clients);

    /// <summary>Returns the number of the cluster that runs the program of a seed. It determines the options of the nodes.</summary>
    public static ulong ClusterOf(ulong seed) => (seed - 1) / ProgramsPerCluster;

    /// <summary>Returns how each program violates the rules, or null for one that does not.</summary>
    public static string?[] Check(ulong seed, Step[] programs, Conditions conditions)
    {
        var options = conditions.Apply(Options with { Grains = Options.Grains with { OriginalExceptions = ClusterOf(seed) % 2 == 1 } });
        options = conditions.Workload?.Apply(options) ?? options;
        var (isOriginal, mayRunAgain) = (options.Grains.OriginalExceptions, conditions.MayRunAgain);
        var outcomes = programs.Select((_, i) => new Outcome { Tenant = i, HasOriginalExceptions = isOriginal, MayRunAgain = mayRunAgain }).ToArray();
        try
        {
            GrainSimulation.Run(seed, _ => Kinds, cluster => RunAllAsync(cluster, programs, outcomes, conditions), options);
            return [.. programs.Zip(outcomes, (program, outcome) => Compare(program, outcome, conditions.Workload))];
        }
        catch (GrainSimulationException e)
        {
            // The simulator's own checks fail the whole cluster, so bisect to find the program.
            var failure = $"the simulation of {programs.Length} programs failed: {e.InnerException}";
            if (programs.Length == 1) return [failure];
            var half = programs.Length / 2;
            string?[] results = [.. Check(seed, programs[..half], conditions), .. Check(seed, programs[half..], conditions)];
            if (results.All(result => result is null)) results[0] = failure;
            return results;
        }
    }

    static string? Compare(Step program, Outcome outcome, Workload? workload)
    {
        var differences = SequentialModel.Predict(program).Select(prediction => prediction.Compare(outcome)).ToList();
        var difference = differences.Contains(null) ? null : string.Join("\nor: ", differences.Distinct());
        return workload is null ? difference : workload.Check(program, outcome, difference);
    }

    static async Task RunAllAsync(GrainCluster cluster, Step[] programs, Outcome[] outcomes, Conditions conditions)
    {
        Clock.Current.Value = cluster.Time;
        var runners = programs
            .Select((program, i) => new ProgramRunner(cluster, program.Map(step => step with { Tenant = i }), outcomes[i]))
            .ToList();
        await Task.Delay(ElectionTime, cluster.Time);
        await conditions.PrepareAsync(cluster);
        await conditions.DisturbAsync(cluster, Task.WhenAll(runners.Select(runner => runner.RunAsync(conditions.RequestTimeout))));
        await Task.Delay(BackgroundTime, cluster.Time);
        await cluster.HealAsync();
        await Task.Delay(BackgroundTime, cluster.Time);
        var active = await ListActiveAsync(cluster);
        runners.ForEach(runner => runner.RecordActive(active));
        await Task.WhenAll(runners.Select(runner => runner.InspectAsync(hasRestarted: false)));
        if (conditions.Workload is not null)
        {
            var undelivered = await ListUndeliveredAsync(cluster);
            runners.ForEach(runner => runner.RecordUndelivered(undelivered));
        }

        for (var node = 0; node < cluster.NodeCount; node++) await cluster.DeployAsync(node, Kinds);
        await cluster.HealAsync();
        await Task.WhenAll(runners.Select(runner => runner.InspectAsync(hasRestarted: true)));
    }

    static async Task<HashSet<GrainId>> ListActiveAsync(GrainCluster cluster)
    {
        HashSet<GrainId> active = [];
        foreach (var kind in Enum.GetValues<Form>().Select(Forms.Kind))
            await foreach (var grain in cluster.Client().ListGrains(kind).Active()) active.Add(new(kind, grain.Identity));
        return active;
    }

    /// <summary>Returns the failures of the dead letters and the parked keys, by the identities of their receivers.</summary>
    static async Task<ILookup<string, string>> ListUndeliveredAsync(GrainCluster cluster)
    {
        var failures = cluster.DeadLetters.Select(letter => (letter.Identity, Reason: letter.Failure.Message)).ToList();
        var topics = new TopicOperations(cluster.Client());
        foreach (var topic in await topics.ListAsync())
            failures.AddRange((await topics.GetStatusAsync(topic)).Parked.Select(parked => (parked.Key, parked.Failure)));
        return failures.ToLookup(failure => failure.Identity, failure => failure.Reason);
    }

    void RecordUndelivered(ILookup<string, string> undelivered) => outcome.Undelivered.AddRange(
        from call in program.Calls().DistinctBy(call => call.Target)
        from reason in undelivered[call.Identity()]
        select new UndeliveredMessage(call.Target, reason));

    void RecordActive(HashSet<GrainId> active)
    {
        if (outcome.MayRunAgain) return;
        foreach (var call in program.Calls()) outcome.IsListed[call.Target] = active.Contains(call.TargetId());
    }

    async Task RunAsync(TimeSpan timeout)
    {
        foreach (var call in program.Calls().Where(call => call.Origin == Origin.Event).DistinctBy(call => call.Target))
            await Client.SubscribeAsync(call.Identity(), call.Target.Form.Kind(), call.Identity());

        // A large grain has been written and read before the program starts, whereas a small one is new.
        foreach (var grain in program.Targets().Where(grain => grain.IsLarge && grain.Form.HasStores()))
        {
            await CallAsync(grain, Method.Plain, [new(Op.Pad, [])]);
            await CallAsync(grain, Method.ReadOnly, [new(Op.Read, [])]);
        }

        var start = cluster.Time.GetTimestamp();
        outcome.Replies = await new Interpreter(Client, cluster.Time).ExecuteAsync(program);
        // A timeout must not pass for an expected failure.
        var elapsed = cluster.Time.GetElapsedTime(start);
        if (elapsed >= timeout * 0.75)
            outcome.Error = $"the program stalled for {elapsed}: {string.Join(' ', outcome.Replies.Select(seen => seen.Error))}";
    }

    async Task InspectAsync(bool hasRestarted)
    {
        var when = hasRestarted ? "after a restart" : "at the end";
        foreach (var grain in program.Targets())
        {
            var stores = Enum.GetValues<Store>().Where(_ => grain.Form.HasStores()).ToList();
            if (hasRestarted && grain.Form == Form.InMemory) stores.Remove(Store.State);
            var reads = await CallAsync(grain, Method.ReadOnly, [.. stores.Select(store => new Step(Op.Read, []) { Store = store })]);
            outcome.Contents.AddRange(stores.Zip(reads, (store, read) => new Content(new(grain, store), read.Marks, when)));
        }
    }

    async Task<Observation[]> CallAsync(Target grain, Method method, Step[] body)
    {
        try
        {
            return await Client.InvokeAsync(new Step(Op.Call, body) { Tenant = program.Tenant, Target = grain, Method = method });
        }
        catch (Exception e) when (e is Protocol.RequestFailedException or Xunit.Sdk.XunitException)
        {
            outcome.Error ??= $"a call of {grain} before or after the program failed: {e.Message}";
            return [];
        }
    }

    /// <summary>Creates timers in the cluster that runs on the current thread.</summary>
    sealed class ClusterClock : TimeProvider
    {
        public ThreadLocal<TimeProvider> Current { get; } = new();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            Current.Value!.CreateTimer(callback, state, dueTime, period);
    }
}
