using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Testing.Checkouts;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>Runs checkouts whose handlers pay, throw and compensate, and whose callers retry with the same key after any failure.</summary>
sealed class RetriedCheckouts(ActorClusterClient client)
{
    const int Callers = 18, SteadyCallers = 3;
    const int LongestOutageMs = 1_200;
    const string Rejected = "may have undone";

    /// <summary>These checkouts share the payment grains with those of <see cref="CheckoutLoad"/>, so their numbers must differ.</summary>
    const long FirstNumber = 1L << 40;

    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    readonly ConcurrentQueue<Result> _results = new();
    readonly ConcurrentDictionary<string, string> _deadLetters = new();

    long _started = FirstNumber;
    volatile bool _isStopped;
    volatile bool _hasFaults;
    volatile Task _recovery = Task.CompletedTask;
    Task[] _tasks = [];

    /// <summary>Runs checkouts before, during and after some faults, until all have ended.</summary>
    public async Task RunAsync(Func<Task> faults)
    {
        _isStopped = false;
        var callers = Enumerable.Range(0, Callers).Select(caller => Task.Run(() => CallAsync(caller))).ToArray();
        _tasks = [.. callers, WatchDeadLettersAsync(until: Task.WhenAll(callers))];
        try
        {
            // Every form must have met an outage, which a slow start can outlast.
            await UntilEndedAsync(() => Enum.GetValues<RetriedBy>().All(WasRejected), "Not every form of retry was rejected after a refund.");
            _hasFaults = true;
            await faults();
        }
        finally
        {
            _isStopped = true;
        }

        await Task.WhenAll(_tasks);

        bool WasRejected(RetriedBy form) => _results.Any(result => result.Basket.RetriedBy == form && !result.IsComplete);

        async Task CallAsync(int caller)
        {
            while (!_isStopped)
            {
                _results.Enqueue(await CheckOutAsync(Interlocked.Increment(ref _started)));
                if (caller >= SteadyCallers) await Task.WhenAny(_recovery);
            }
        }
    }

    /// <summary>Lets only a few callers begin new checkouts until a node has returned, because the full load would delay its start.</summary>
    public Task ThrottleUntil(Task recovery) => _recovery = recovery;

    /// <summary>Waits until as many checkouts have ended as were in flight.</summary>
    public Task ProgressAsync()
    {
        var goal = _results.Count + Callers;
        return UntilEndedAsync(() => _results.Count >= goal, "The checkouts make no progress.");
    }

    /// <summary>Asserts that nothing is doubled and that each result agrees with its effects, and returns a summary.</summary>
    public async Task<string> VerifyAsync()
    {
        var effects = new ConcurrentBag<(string Hop, long Checkout)>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = Callers };
        await Parallel.ForEachAsync(_results.GroupBy(result => result.Basket.Number % Store.Customers), options, async (ofCustomer, _) =>
        {
            await ReadAsync("Payment", client.PaymentOf(ofCustomer.Key));
            await ReadAsync("Ledger", client.LedgerOf(ofCustomer.Key));
            await ReadAsync("Refund", MailedOrderGrain.RefundsOf(client, ofCustomer.Key));
            foreach (var result in ofCustomer) await ReadAsync("Order", MailedOrderGrain.Of(client, result.Basket.Number));
        });

        var hops = effects.ToLookup(effect => effect.Checkout, effect => effect.Hop);
        var problems = from result in _results
                       let changed = hops[result.Basket.Number].Order().ToList()
                       let problem = ProblemOf(result, changed)
                       where problem is not null
                       select $"{problem} [{string.Join(", ", changed)}]: {result.Basket}: {string.Join("; ", result.Failures.Distinct())}";
        CheckoutLoad.AssertNone("retried checkouts disagree with their effects", problems);
        var endings = _results.CountBy(result => $"{result.Basket.RetriedBy} [{string.Join(", ", hops[result.Basket.Number].Order())}]");
        return string.Join(", ", endings.Select(ending => $"{ending.Key} {ending.Value}").Order());

        async Task ReadAsync(string hop, IHistory grain)
        {
            foreach (var stored in await grain.History()) effects.Add((hop, stored.Checkout));
        }
    }

    static string? ProblemOf(Result result, List<string> changed)
    {
        if (changed.Distinct().Count() < changed.Count) return "An effect is doubled";
        if (!changed.Contains("Payment") || !changed.Contains("Ledger")) return "A checkout has ended without its payment";
        if (result.IsComplete != changed.Contains("Order")) return "The result disagrees with the order";
        if (!result.IsComplete) return result.Basket.Refunds && result.Count(Rejected) > 0 ? null : "A checkout has failed without a reason";

        // A retry cannot see the refund of a lost run. A run whose caller has got its exception was not lost.
        var mayBeLost = result.MayHaveMetFault && result.Count(MailedOrderGrain.Refunded) == 0;
        return changed.Contains("Refund") && !mayBeLost ? "A refunded checkout has completed" : null;
    }

    async Task<Result> CheckOutAsync(long number)
    {
        var outageMs = new Random(unchecked((int)number)).Next(LongestOutageMs);
        var basket = new MailedBasket(number, (RetriedBy)(number % 3), Refunds: number % 2 == 0, DateTimeOffset.UtcNow.AddMilliseconds(outageMs));
        var order = MailedOrderGrain.Of(client.Once($"checkout-{number}"), number);
        var result = new Result(basket);
        await UntilAsync(TryAsync, () => $"{basket} keeps failing: {result.Failures.LastOrDefault()}");
        if (basket.RetriedBy != RetriedBy.Caller) await UntilAsync(IsDeliveredAsync, () => $"{basket} is neither delivered nor a dead letter.");
        result.MayHaveMetFault = _hasFaults;
        return result;

        async Task<bool> TryAsync()
        {
            try
            {
                await (basket.RetriedBy == RetriedBy.Caller ? order.Place(basket) : order.PlaceLater(basket));
                return result.IsComplete = true;
            }
            catch (RequestFailedException e)
            {
                // A caller even retries a rejection once.
                result.Failures.Add(e.Message);
                await Task.Delay(Pause);
                return result.Count(Rejected) > 1;
            }
        }

        async Task<bool> IsDeliveredAsync()
        {
            await Task.Delay(Pause);
            if (!_deadLetters.TryGetValue(MailedOrderGrain.IdentityOf(number), out var failure))
                return (await MailedOrderGrain.Of(client, number).History()).Count > 0;
            result.Failures.Add(failure);
            result.IsComplete = false;
            return true;
        }
    }

    Task UntilEndedAsync(Func<bool> condition, string otherwise) => UntilAsync(
        async () =>
        {
            foreach (var ended in _tasks.Where(task => task.IsCompleted)) await ended;
            return condition();
        },
        () => otherwise);

    async Task WatchDeadLettersAsync(Task until)
    {
        using var timer = new PeriodicTimer(2 * Pause);
        while (!until.IsCompleted && await timer.WaitForNextTickAsync()) await CheckoutLoad.ReadDeadLettersAsync(client, _deadLetters);
    }

    sealed record Result(MailedBasket Basket)
    {
        /// <summary>Gets the failures that its caller has seen, and that of its dead letter.</summary>
        public List<string> Failures { get; } = [];

        public bool IsComplete { get; set; }

        public bool MayHaveMetFault { get; set; }

        public int Count(string text) => Failures.Count(failure => failure.Contains(text, StringComparison.Ordinal));
    }
}
