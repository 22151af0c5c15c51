using System.Collections.Concurrent;
using System.Globalization;
using ActorCluster.Client;
using ActorCluster.Protocol.Grains;
using ActorCluster.Raft;
using ActorCluster.Simulation.Histories;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>
/// A concurrent workload for fault tests: HTTP clients write and read a few keys through all nodes, and client sessions increment counters. Every
/// operation is recorded, and the history is checked afterward.
/// </summary>
sealed class Load(ProcessCluster cluster, string prefix, ActorClusterClient client) : IAsyncDisposable
{
    const int HttpWorkers = 6;
    const int CountingWorkers = 2;
    const int Keys = 24;
    const int Counters = 3;

    /// <summary>The load keeps its full rate for this long after a wait for its progress, so that the fault that follows meets it.</summary>
    const int BusyMs = 500;

    readonly CancellationTokenSource _stop = new();
    readonly List<Task> _workers = [];

    /// <summary>The node and response of each operation, for failure messages.</summary>
    readonly ConcurrentDictionary<long, string> _answers = [];
    int _acknowledged;
    long _busyUntil;
    volatile Task _fault = Task.CompletedTask;
    volatile NodeProcess? _spared;
    readonly ConcurrentDictionary<long, bool> _neverLeft = [];

    public HistoryRecorder History { get; } = new();

    /// <summary>Writes acknowledged so far.</summary>
    public int Acknowledged => Volatile.Read(ref _acknowledged);

    bool IsBusy => !_fault.IsCompleted || Environment.TickCount64 < Volatile.Read(ref _busyUntil);

    /// <summary>Starts the workload. A test that calls <see cref="NothingFailed"/> needs a deadline that a busy machine meets too.</summary>
    public static async Task<Load> StartAsync(
        ProcessCluster cluster, string prefix, int deadlineMs = HttpNode.DefaultDeadlineMs, bool readsCounters = false)
    {
        var load = new Load(cluster, prefix, await cluster.ConnectAsync(timeoutSeconds: 30));
        load._workers.AddRange(Enumerable.Range(0, HttpWorkers).Select(worker => Task.Run(() => load.WorkAsync(worker, deadlineMs))));
        load._workers.AddRange(Enumerable.Range(HttpWorkers, CountingWorkers).Select(worker => Task.Run(() => load.CountAsync(worker))));
        if (readsCounters)
            load._workers.AddRange(cluster.Nodes.Select((_, host) => Task.Run(() => load.ReadCountersAsync(host, deadlineMs))));

        return load;
    }

    /// <summary>Stops sending new HTTP requests to a node, as a load balancer does for an unhealthy one. Pass null to use all nodes again.</summary>
    public void Spare(NodeProcess? node) => _spared = node;

    /// <summary>
    /// Asserts guarantee G7 after <see cref="JudgeAsync"/>: every request was executed, including those in flight on a node when it was asked to
    /// stop. Requests that were never sent are excluded: a worker chose the node just before it was spared and could not connect.
    /// </summary>
    public void NothingFailed()
    {
        var failed = History.Operations.Where(o => o.Outcome != OperationOutcome.Ok && !_neverLeft.ContainsKey(o.Invoked))
            .Select(o => $"{o} {_answers.GetValueOrDefault(o.Invoked)}").ToList();
        Assert.True(
            failed.Count == 0,
            $"{failed.Count} of {History.Operations.Count} requests failed:\n{string.Join('\n', failed.Take(10))}\n{cluster.Logs()}");
    }

    /// <summary>Waits until the given number of further writes are acknowledged, which shows that the service is available.</summary>
    public Task MakesProgressAsync(int writes, TimeSpan within)
    {
        var from = Acknowledged;
        return Eventually.HoldsAsync(
            within,
            () =>
            {
                Volatile.Write(ref _busyUntil, Environment.TickCount64 + BusyMs);
                foreach (var worker in _workers.Where(w => w.IsFaulted)) worker.GetAwaiter().GetResult();
                return Task.FromResult(
                    Acknowledged - from >= writes ? null : $"{Acknowledged - from} writes were acknowledged of {writes} hoped for");
            },
            cluster.Logs);
    }

    /// <summary>Keeps the load at its full rate through a fault that takes time, such as a graceful stop.</summary>
    public Task<T> Through<T>(Task<T> fault)
    {
        _fault = fault;
        return fault;
    }

    /// <summary>Stops the workload, reads every key through every node, and checks the history. Returns a human-readable summary.</summary>
    public async Task<string> JudgeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_workers);
        for (var key = 0; key < Keys; key++)
            foreach (var node in cluster.Running) await ScanAsync(KeyName(key), node);
        for (var counter = 0; counter < Counters; counter++) await AddAsync(HttpWorkers + CountingWorkers, CounterName(counter), 0);

        var operations = History.Operations;
        var result = LinearizabilityChecker.Check(operations);
        Assert.True(
            result.Ok,
            $"{result.Key} is {result.Verdict} in a history of {operations.Count} operations: {result.Explanation}\nAll of the key:\n"
            + string.Join('\n', operations.Where(o => o.Key == result.Key).Select(o => $"{o} {_answers.GetValueOrDefault(o.Invoked)}"))
            + $"\n{cluster.Logs()}");
        // A history without acknowledgments is trivially linearizable. The count depends on the machine, so callers wait for the progress they need.
        Assert.True(Acknowledged > 0, "nothing was acknowledged");
        JudgeCounters(operations);
        return string.Join(
            ", ",
            operations.GroupBy(o => (o.Kind, o.Outcome)).OrderBy(g => g.Key).Select(g => $"{g.Count()} {g.Key.Kind} {g.Key.Outcome}"));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_workers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await client.DisposeAsync();
        _stop.Dispose();
    }

    /// <summary>An arithmetic check in addition to the checker: acknowledged increments count exactly once, and unknown ones at most once.</summary>
    static void JudgeCounters(IReadOnlyList<Operation> operations)
    {
        foreach (var counter in operations.Where(o => o.Kind == OperationKind.Add).GroupBy(o => o.Key))
        {
            var final = counter.Where(o => o.Outcome == OperationOutcome.Ok).Max(o => long.Parse(o.Result!, CultureInfo.InvariantCulture));
            var acknowledged = counter.Where(o => o.Outcome == OperationOutcome.Ok).Sum(Amount);
            var unknown = counter.Where(o => o.Outcome == OperationOutcome.Unknown).Sum(Amount);
            Assert.InRange(final, acknowledged, acknowledged + unknown);
        }

        static long Amount(Operation o) => long.Parse(o.Argument!, CultureInfo.InvariantCulture);
    }

    async Task WorkAsync(int worker, int deadlineMs)
    {
        var random = new Xoshiro256((ulong)worker + 1);
        for (var i = 0; !_stop.IsCancellationRequested; i++)
        {
            var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
            // Use a stopped or paused node only occasionally; using it every time would only show that it is unavailable.
            if ((!node.IsRunning || node.IsPaused) && !random.Chance(0.02)) node = cluster.Running.FirstOrDefault() ?? node;
            if (node == _spared) node = cluster.Running.First(n => n != _spared);
            var key = KeyName(random.Next(Keys));
            var kind = random.Next(10) switch { < 5 => OperationKind.Put, 5 => OperationKind.Delete, _ => OperationKind.Get };
            var value = kind == OperationKind.Put ? string.Create(CultureInfo.InvariantCulture, $"{worker}.{i}") : null;
            var pending = History.Invoke(worker, key, kind, value);
            var answer = kind switch
            {
                OperationKind.Put => await node.Http.PutAsync(key, value!, deadlineMs),
                OperationKind.Delete => await node.Http.DeleteAsync(key, deadlineMs),
                _ => await node.Http.GetAsync(key, deadlineMs),
            };
            _answers[pending.Operation.Invoked] = $"({node.Name}: {answer})";
            if (node == _spared && answer is { Code: "Connection", Outcome: OperationOutcome.NotExecuted })
                _neverLeft[pending.Operation.Invoked] = true;
            Record(pending, kind, answer);
            if (answer.IsOk && kind != OperationKind.Get) Interlocked.Increment(ref _acknowledged);
            await PaceAsync(answer.Outcome);
        }
    }

    /// <summary>Slows the workload so that the checker and a busy machine can keep up, and further while the test waits for something else.</summary>
    async Task PaceAsync(OperationOutcome outcome)
    {
        await Task.Delay(outcome == OperationOutcome.Ok ? 20 : 50);
        for (var pauses = 0; pauses < 10 && !IsBusy; pauses++) await Task.Delay(50);
    }

    static void Record(PendingOperation pending, OperationKind kind, Answer answer)
    {
        if (answer.Outcome == OperationOutcome.NotExecuted) pending.NotExecuted();
        else if (answer.Outcome != OperationOutcome.Ok) pending.Unknown();
        else if (kind == OperationKind.Get) pending.Ok(answer.Value);
        else pending.Ok();
    }

    async Task CountAsync(int worker)
    {
        var random = new Xoshiro256((ulong)worker + 1);
        while (!_stop.IsCancellationRequested)
            await PaceAsync(await AddAsync(worker, CounterName(random.Next(Counters)), random.Next(1, 100)));
    }

    /// <summary>Reads the counters through one node. A read is recorded as an addition of 0, for which a missing counter is 0 too.</summary>
    async Task ReadCountersAsync(int host, int deadlineMs)
    {
        for (var i = 0; !_stop.IsCancellationRequested; i++)
        {
            var counter = new HttpCounter(CounterName(i % Counters), IsGrain: true);
            var pending = History.Invoke(HttpWorkers + CountingWorkers + 1 + host, counter.Name, OperationKind.Add, "0");
            var value = await counter.ReadAsync(cluster.Nodes[host], deadlineMs);
            if (value is null) pending.NotExecuted();
            else pending.Ok(value.Value.ToString(CultureInfo.InvariantCulture));
            await PaceAsync(value is null ? OperationOutcome.NotExecuted : OperationOutcome.Ok);
        }
    }

    async Task<OperationOutcome> AddAsync(int worker, string counter, int amount)
    {
        var pending = History.Invoke(worker, counter, OperationKind.Add, amount.ToString(CultureInfo.InvariantCulture));
        try
        {
            var reply = await client.Grains.CallAsync<CounterValue>("counter", counter, new CounterAdd { Amount = amount });
            pending.Ok(reply.Value.ToString(CultureInfo.InvariantCulture));
            Interlocked.Increment(ref _acknowledged);
            return OperationOutcome.Ok;
        }
        catch (NotExecutedException)
        {
            pending.NotExecuted();
            return OperationOutcome.NotExecuted;
        }
        catch (OutcomeUnknownException)
        {
            pending.Unknown();
            return OperationOutcome.Unknown;
        }
    }

    Task ScanAsync(string key, NodeProcess node) => cluster.EventuallyAsync(async () =>
    {
        var pending = History.Invoke(HttpWorkers + CountingWorkers, key, OperationKind.Get);
        var answer = await node.Http.GetAsync(key);
        Record(pending, OperationKind.Get, answer);
        return answer.Outcome == OperationOutcome.Ok ? null : $"{key} through {node.Name}: {answer}";
    });

    string KeyName(int number) => string.Create(CultureInfo.InvariantCulture, $"{prefix}-key-{number}");

    string CounterName(int number) => string.Create(CultureInfo.InvariantCulture, $"{prefix}-counter-{number}");
}
