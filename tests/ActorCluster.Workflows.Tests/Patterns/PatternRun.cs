using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using ActorCluster.Workflows.Tests.Generated;
using Google.Protobuf;

namespace ActorCluster.Workflows.Tests.Patterns;

/// <summary>Runs a generated workflow while its node is killed, its code is changed and it is canceled, each at a random time.</summary>
sealed class PatternRun(ulong seed)
{
    const int MaxKills = 6;

    readonly Witness _witness = new();
    readonly HashSet<string> _answered = [];
    GrainCluster? _cluster;
    int _processes;
    int _kills;
    bool _isDeployed;

    public Part[] Parts { get; } = Part.Generate(seed);

    /// <summary>Gets whether nothing disturbs the workflow, and its collections use the hashes of this process.</summary>
    public bool IsCalm { get; init; }

    public bool IsStrict { get; init; }

    public Func<ByteString, ByteString>? TamperCommand { get; init; }

    public string Expected => string.Join('|', Parts.Select(part => part.Predict()));

    GrainCluster Cluster => _cluster ?? throw new InvalidOperationException("The run has not started.");

    IWorkflowHandle<PatternWorkflow> Instance => Cluster.Client().Workflow<PatternWorkflow>("a");

    public WorkflowHistory Run()
    {
        WorkflowHistory? history = null;
        var options = new GrainSimulationOptions { Nodes = 1, Partitions = 1, Faults = [], IsNetworkReliable = true, TamperCommand = TamperCommand };
        GrainSimulation.Run(seed, Kinds, async cluster =>
        {
            _cluster = cluster;

            // With a request context, each entry is a row, in which a test can plant a fault.
            if (TamperCommand is not null) RequestContext.Set("tenant", "a");
            await Instance.StartAsync("");
            while ((await Instance.GetInfoAsync()).Status == WorkflowStatus.Running) await DisturbAsync();
            history = await Instance.GetHistoryAsync();
            await CheckAsync(history);
        }, options);
        return history!;
    }

    GrainKinds Kinds(TimeProvider time)
    {
        var hashes = IsCalm ? StringComparer.Ordinal : HashesOf(++_processes);
        var around = new Surroundings(_witness, hashes, _isDeployed, () => Task.Delay(TimeSpan.FromMilliseconds(Cluster.Random.Next(300)), time));
        return new GrainKinds().AddWorkflows(
            new WorkflowOptions { MaxRecoveries = 1_000, ReplaysAfterEveryOperation = !IsCalm && seed % 5 == 0 },
            NodeServices.Create(IsStrict),
            () => new PatternWorkflow((flow, _) => new PatternCode(flow, around).RunAsync(Parts)));
    }

    static IEqualityComparer<string> HashesOf(int process) =>
        EqualityComparer<string>.Create((one, other) => one == other, text => (int)StableHash.Of($"{text} {process}"));

    async Task DisturbAsync()
    {
        await Task.Delay(TimeSpan.FromMilliseconds(Cluster.Random.Next(400)), Cluster.Time);
        foreach (var name in Parts.Select(part => part.Name).Where(name => _witness.HasSeen($"the key of {name} asks") && _answered.Add(name)))
            await UnlessEndedAsync(() => Instance.SignalKeyAsync(name, new Approved(name)));
        if (IsCalm) return;

        var choice = Cluster.Random.Next(20);
        if (choice == 0 && seed % 3 == 0) await UnlessEndedAsync(() => Instance.CancelAsync());
        if (choice is 0 or > 4 || ++_kills > MaxKills) return;
        _isDeployed |= choice < 3;
        await Cluster.FailLeaderAsync("a");
    }

    async Task UnlessEndedAsync(Func<Task> request)
    {
        if (await Record.ExceptionAsync(request) is null) return;
        Assert.NotEqual(WorkflowStatus.Running, (await Instance.GetInfoAsync()).Status);
    }

    async Task CheckAsync(WorkflowHistory history)
    {
        var status = history.Info.Status;

        // Without the strict setting, an interrupted step can run with another item. No item may get a second key.
        var mayReuseKey = !IsStrict && status != WorkflowStatus.Completed && Parts.Any(part => part.Pattern == Pattern.HashedLoop);
        var violation = _witness.Violations.Find(text => !mayReuseKey || !text.StartsWith("the effect of", StringComparison.Ordinal));
        Assert.True(violation is null, violation);
        Assert.True(status != WorkflowStatus.Paused || Parts.Any(part => part.MayPause), $"Correct code has paused: {history.Info.Reason}");
        Assert.True(status is WorkflowStatus.Completed or WorkflowStatus.Paused or WorkflowStatus.Canceled, history.Info.Reason);

        var canceled = history.Entries.SkipWhile(entry => entry.Type != WorkflowEntryType.CancelRequested);
        Assert.False(canceled.Any(entry => entry.Type == WorkflowEntryType.Scheduled), "An operation has begun after the cancellation.");
        if (status != WorkflowStatus.Completed) return;
        var result = await Instance.GetResultAsync();
        Assert.True(result == Expected, $"The result is wrong: {result}");
        Assert.Equal(0, history.Info.BufferedSignals);
    }
}
