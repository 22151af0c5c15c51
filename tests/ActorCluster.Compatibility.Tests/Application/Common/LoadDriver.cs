using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using ActorCluster.Client;
using ActorCluster.Protocol;

namespace Application;

/// <summary>Runs numbered operations at a bounded rate and records how each one ended. It never resends an operation.</summary>
sealed class LoadDriver(ActorClusterClient client, long firstOperation)
{
#if CHECKOUTS
    // Checkouts replace half of the operations, so the others keep their rate.
    const int Workers = 16;
#else
    const int Workers = 8;
#endif
    const int MaxOperations = 100_000;
    const string KeyPrefix = "counts/";

    readonly ConcurrentQueue<Attempt> _attempts = new();
    int _started;
    volatile int _acknowledged;
    volatile bool _isStopped;
    volatile bool _isThrottled;

    public IReadOnlyList<Attempt> Attempts => [.. _attempts];

    public Task RunAsync() => Task.WhenAll(Enumerable.Range(0, Workers).Select(WorkAsync));

    public void Stop() => _isStopped = true;

    /// <summary>Sets whether only a quarter of the workers run operations.</summary>
    public void Throttle(bool isThrottled) => _isThrottled = isThrottled;

    /// <summary>Waits until a number of further operations are acknowledged, and returns the total.</summary>
    public async Task<int> WaitForAcknowledgmentsAsync(int further, CancellationToken ct)
    {
        var goal = _acknowledged + further;
        while (_acknowledged < goal) await Task.Delay(100, ct);
        return _acknowledged;
    }

    /// <summary>Reads all effects in the cluster, including those of other clients.</summary>
    public async Task<List<Effect>> ReadEffectsAsync()
    {
        var effects = new List<Effect>();
        for (var i = 0; i < Operations.Accounts; i++)
            effects.AddRange(await Workload.ReadAccountAsync(client, Operations.AccountOf(i), Operations.LedgerOf(i)));
        foreach (var operation in effects.Select(effect => effect.Operation).Where(Operations.IsCorrected).Distinct().ToList())
            effects.AddRange(await Workload.ReadLedgerAsync(client, Operations.CorrectionOf(operation)));
#if CHECKOUTS
        effects.AddRange(await Workload.ReadCheckoutsAsync(client));
#endif
        await foreach (var item in client.Kv.ScanAsync(new() { Prefix = KeyPrefix }))
        {
            var operation = long.Parse(item.Key[KeyPrefix.Length..], CultureInfo.InvariantCulture);
            effects.Add(new("Key", operation, int.Parse(item.Value.Span, CultureInfo.InvariantCulture)));
        }

        return effects;
    }

    async Task WorkAsync(int worker)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(400));
        while (await timer.WaitForNextTickAsync() && !_isStopped && _started < MaxOperations)
        {
            if (_isThrottled && worker >= Workers / 4) continue;
            var operation = firstOperation + Interlocked.Increment(ref _started);
            var (method, run) = operation % 10 is 6 or 7 ? ("Key", () => AddToKeyAsync(operation)) : Workload.Choose(client, operation);
            var watch = Stopwatch.StartNew();
            try
            {
                _attempts.Enqueue(new(operation, method, await run()));
                Interlocked.Increment(ref _acknowledged);
            }
            catch (Exception e)
            {
                var isNotExecuted = e is RequestFailedException { Outcome: OutcomeKind.NotExecuted };
                var code = (e as RequestFailedException)?.Error.ToString();
                var error = $"{e.GetType().Name}: {e.Message}";
                _attempts.Enqueue(new(operation, method, null, error, isNotExecuted, code) { FailedAfter = watch.Elapsed });
            }
        }
    }

    async Task<Receipt> AddToKeyAsync(long operation)
    {
        await client.Kv.AddAsync($"{KeyPrefix}{operation}", Operations.CountOf(operation));
        return new(["Key"]);
    }
}
