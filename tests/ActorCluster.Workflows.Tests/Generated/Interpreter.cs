using ActorCluster.Raft;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Workflows.Tests.Generated;

/// <summary>Runs generated statements as one execution of a workflow.</summary>
sealed class Interpreter(WorkflowContext flow, string run, Witness witness, TimeProvider time, GrainCluster cluster)
{
    static readonly StepOptions Quick = new() { RetryDelay = TimeSpan.FromMilliseconds(50), MaxAttempts = 3 };
    static readonly StepOptions Limited = Quick with { Limits = [new("pool") { Concurrency = 2 }, new("provider") { Rate = 20 }] };
    static readonly StepOptions Watched = Quick with { HeartbeatTimeout = TimeSpan.FromMinutes(1) };

    int _resumptions;

    public async Task<string> RunPartsAsync(Statement statement)
    {
        var results = new List<string>();
        foreach (var part in statement.Parts) results.Add(await RunAsync(part));
        return Join(results);
    }

    static string Join(IEnumerable<string> results) => $"({string.Join(' ', results)})";

    static StepOptions OptionsOf(string path) => path[^1] switch { '1' => Limited, '2' => Watched, _ => Quick };

    async Task<string> RunAsync(Statement statement)
    {
        var path = statement.Path;
        try
        {
            return statement.Form switch
            {
                Form.Step => See(path, await StepAsync(path, failures: 0)),
                Form.FlakyStep => See(path, await StepAsync(path, failures: 2)),
                Form.FailingStep => await StepAsync(path, failures: 3),
                Form.Call => See(path, await flow.Call(path, grains => grains.Ledger("shared").Add(path))),
                Form.FailingCall => See(path, await flow.Call(path, grains => AddAndFailAsync(grains, path))),
                Form.Delay => See(path, await DelayAsync()),
                Form.Signal => (await flow.WaitForSignal<Approved>()).By,
                Form.Timeout => $"{await flow.WaitForSignal<Denied>(TimeSpan.FromMilliseconds(300))}nothing",
                Form.Race => See(path, await await Task.WhenAny(StepAsync($"{path}a", failures: 0), StepAsync($"{path}b", failures: 0))),
                Form.All => Join(await Task.WhenAll(statement.Parts.Select(RunAsync))),
                Form.Deadline => await WithDeadlineAsync(statement),
                Form.Patch when !flow.Patched(path) => "unpatched",
                Form.Child => await flow.Child<ScriptedChild>().RunAsync(path),
                _ => await RunPartsAsync(statement),
            };
        }
        catch (WorkflowOperationException e) when (e.Error.Is<ArgumentException>())
        {
            return "caught";
        }
    }

    static async Task<int> AddAndFailAsync(IGrainCaller grains, string path) =>
        await grains.Ledger("shared").Add(path) + await grains.Ledger(path).Add("");

    /// <summary>Every execution must be resumed in the same order, with the same values.</summary>
    string See(string path, object value)
    {
        witness.See($"resumption {++_resumptions} of {run}", $"{path} {value} {flow.Now:O} {flow.NewGuid()}");
        return path;
    }

    Task<string> StepAsync(string path, int failures) => flow.Step(path, async step =>
    {
        witness.See($"the key of {path}", step.IdempotencyKey);
        witness.See($"the step of {step.IdempotencyKey}", path);
        await Task.Delay(TimeSpan.FromMilliseconds(cluster.Random.Next(300)), time, step.CancellationToken);
        return step.Attempt > failures ? witness.NewNonce() : throw new ArgumentException("The step fails.");
    }, OptionsOf(path));

    async Task<TimeSpan> DelayAsync()
    {
        var start = flow.Now;
        await flow.Delay(TimeSpan.FromSeconds(2));
        Assert.True(flow.Now - start >= TimeSpan.FromSeconds(2));
        return flow.Now - start;
    }

    async Task<string> WithDeadlineAsync(Statement statement)
    {
        using var race = new CancellationTokenSource();
        var work = RunPartsAsync(statement);
        var winner = await Task.WhenAny(flow.Delay(TimeSpan.FromDays(1), race.Token), work);
        race.Cancel();
        return winner == work ? await work : "late";
    }
}
