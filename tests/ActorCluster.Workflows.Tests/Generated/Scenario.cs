using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;
using Google.Protobuf;

namespace ActorCluster.Workflows.Tests.Generated;

/// <summary>
/// Runs a generated workflow, which continues as new once, next to one that is canceled at a random time. Waiting for a result only reads, so the
/// instances must recover without help.
/// </summary>
sealed class Scenario
{
    readonly ulong _seed;
    readonly Statement[] _runs;
    GrainCluster? _cluster;

    public Scenario(ulong seed)
    {
        var random = new Xoshiro256(seed);
        _seed = seed;
        _runs = [Statement.Generate(random, "first"), Statement.Generate(random, "second")];
    }

    public Witness Witness { get; } = new();

    public IEnumerable<Statement> Statements => _runs.SelectMany(run => run.All);

    /// <summary>Gets whether the node is killed whenever a commit has extended a journal, except to record a recovery.</summary>
    public bool KillsAfterEveryEntry { get; init; }

    GrainCluster Cluster => _cluster ?? throw new InvalidOperationException("The scenario has not started.");

    /// <returns>The result of the generated workflow.</returns>
    public string Run(GrainSimulationOptions options)
    {
        var result = "";
        GrainSimulation.Run(_seed, Kinds, async cluster =>
        {
            _cluster = cluster;
            if (KillsAfterEveryEntry) KillAfterEveryEntry();
            await Task.WhenAll(StartAsync(client: 0), StartAsync(client: 1), SignalAsync(), CancelAsync(), HealLaterAsync());
            result = await ResultOfAsync("generated");
            await CheckAsync(result);
        }, options);
        return result;
    }

    GrainKinds Kinds(TimeProvider time) => new GrainKinds().Add<LedgerGrain>("ledger").AddWorkflows(
        new WorkflowOptions { MaxRunners = 3, MaxSteps = 3, MaxRecoveries = 1_000, ReplaysAfterEveryOperation = _seed % 3 == 0 },
        () => new Scripted((flow, input) => flow.Id == "canceled" ? CountAsync(flow) : MainAsync(flow, input, time)),
        () => new ScriptedChild((flow, path) => InterpretAsync(flow, "child", Statements.First(statement => statement.Path == path), time)));

    async Task<string> MainAsync(WorkflowContext flow, string earlier, TimeProvider time) => earlier.Length == 0
        ? await flow.ContinueAsNew(Scripted.Types, await InterpretAsync(flow, "main", _runs[0], time))
        : earlier + await InterpretAsync(flow, "main", _runs[1], time);

    Task<string> InterpretAsync(WorkflowContext flow, string workflow, Statement statement, TimeProvider time)
    {
        Witness.Executions++;
        Witness.Instances.Add((workflow, flow.Id));
        Witness.See($"the instance of {statement.Path}", flow.Id);
        return new Interpreter(flow, statement.Path, Witness, time, Cluster).RunPartsAsync(statement);
    }

    /// <summary>Reports how many of its calls have taken effect when it is canceled.</summary>
    static async Task<string> CountAsync(WorkflowContext flow)
    {
        var calls = 0;
        try
        {
            for (; calls < 15; calls++) await flow.Call("add", grains => grains.Ledger("counted").Add("x"));
            await flow.Delay(Timeout.InfiniteTimeSpan);
            return "not canceled";
        }
        catch (OperationCanceledException)
        {
            flow.SetStatus(calls);
            return "canceled";
        }
    }

    async Task StartAsync(int client)
    {
        await PauseAsync(500);
        await RetryAsync(() => Cluster.Client(client).Workflow<Scripted>("generated").StartAsync(""));
    }

    async Task SignalAsync()
    {
        foreach (var path in PathsOf(Form.Signal))
        {
            await PauseAsync(1_000);
            await RetryAsync(() => Cluster.Client(2).Once(path).Workflow<Scripted>("generated").SignalAsync(new Approved(path)));
        }
    }

    async Task CancelAsync()
    {
        var run = Cluster.Client(3).Workflow<Scripted>("canceled");
        await RetryAsync(() => run.StartAsync(""));
        await PauseAsync(200);
        await RetryAsync(() => run.CancelAsync());
    }

    async Task HealLaterAsync()
    {
        await PauseAsync(25_000);
        await Cluster.HealAsync();
    }

    /// <summary>Awaiting a result wakes an interrupted instance, so every other seed leaves that to its reminder.</summary>
    async Task<string> ResultOfAsync(string id)
    {
        var run = Cluster.Client().Workflow<Scripted>(id);
        try
        {
            var polls = _seed % 2 == 1;
            while (polls)
            {
                await PauseAsync(2_000);
                await RetryAsync(async () => polls = (await run.GetInfoAsync()).Status == WorkflowStatus.Running);
            }

            return await run.GetResultAsync();
        }
        catch (WorkflowResultException e) when (e.Info is { Status: WorkflowStatus.Paused } && e.Message.Contains("process has crashed"))
        {
            // Four kills during one step look like crashes that the step has caused. An operator then resumes the instance.
            await RetryAsync(() => run.ResumeAsync());
            return await ResultOfAsync(id);
        }
    }

    async Task CheckAsync(string result)
    {
        var grains = Cluster.Client();
        var calls = (await Assert.ThrowsAsync<WorkflowResultException>(() => ResultOfAsync("canceled"))).Info.CustomStatus;
        await Cluster.HealAsync();
        Assert.True(Witness.Violations.Count == 0, Witness.Violations.FirstOrDefault());
        Assert.True(result == string.Concat(_runs.Select(run => run.Predict())), $"The result is wrong: {result}");
        Assert.Equal(PathsOf(Form.Call).Order(), Cluster.State<LedgerState>("ledger", "shared").Lines.Order());
        Assert.Equal(calls, $"{Cluster.State<LedgerState>("ledger", "counted").Lines.Count}");
        Assert.Empty(Cluster.DeadLetters);
        foreach (var (workflow, id) in Witness.Instances.Append(("main", "canceled")))
        {
            WorkflowHistory? history = null;
            await RetryAsync(async () => history = await grains.Workflow(workflow, id).GetHistoryAsync());
            Assert.NotNull(history);
            var outcomes = history.Entries.Where(e => e.Type is >= WorkflowEntryType.OperationCompleted and <= WorkflowEntryType.OperationCanceled);
            Assert.Distinct(outcomes.Select(entry => entry.Operation));
            var status = id == "canceled" ? WorkflowStatus.Canceled : WorkflowStatus.Completed;
            Assert.Equal((status, 0), (history.Info.Status, history.Info.BufferedSignals));
        }
    }

    void KillAfterEveryEntry()
    {
        var known = new Dictionary<string, (string Run, int Entries)>(StringComparer.Ordinal);
        Cluster.Always("the node can be killed", () =>
        {
            foreach (var (workflow, id) in Witness.Instances.Append(("main", "generated")))
            {
                var state = Wire.InstanceState.Parser.ParseFrom(Cluster.State<IMessage>($"workflow-{workflow}", id).ToByteString());
                var progress = (state.RunId, state.Entries - state.Recoveries);
                if (known.GetValueOrDefault(id, ("", 0)) != progress) _ = Cluster.FailLeaderAsync(id);
                known[id] = progress;
            }

            return true;
        });
    }

    IEnumerable<string> PathsOf(Form form) => Statements.Where(statement => statement.Form == form).Select(statement => statement.Path);

    Task PauseAsync(int longestMs) => Task.Delay(TimeSpan.FromMilliseconds(Cluster.Random.Next(longestMs)), Cluster.Time);

    static async Task RetryAsync(Func<Task> request)
    {
        while (await Record.ExceptionAsync(request) is { } error) Assert.True(error is RequestFailedException { IsTransient: true }, $"{error}");
    }
}
