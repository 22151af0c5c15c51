using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Protocol;

namespace ActorCluster.Testing.Checkouts;

/// <summary>How a checkout has ended.</summary>
/// <param name="Basket">Its input.</param>
/// <param name="IsSent">Whether the cart has placed the order with a sent message.</param>
/// <param name="Error">The failure of the client's call, or null if the call was acknowledged.</param>
/// <param name="DeadLetter">Why the message has become a dead letter, or null.</param>
sealed record CheckoutResult(Basket Basket, bool IsSent, RequestFailedException? Error = null, string? DeadLetter = null)
{
    /// <summary>Gets why the checkout has failed, or null if it must be complete.</summary>
    public string? Failure => Error is null ? DeadLetter : $"{Error.Outcome}, {Error.Error}, cause {Error.Cause}: {Error.Message}";

    /// <summary>Gets whether it has failed because a handler ran again with other values. Such a failure names the remedy.</summary>
    public bool IsRejectedRepeat => Failure?.Contains("Turn.RequestedAt", StringComparison.Ordinal) == true;

    public string Form => $"{(Basket.IsStable ? "stable" : "unstable")} {(IsSent ? "message" : "call")}";

    public override string ToString() => $"{Form} {Basket.Number}{(Basket.IsOffer ? " of the offer" : "")}: {Failure ?? "acknowledged"}";
}

/// <summary>Runs checkouts of both variants, as calls and as sent messages, and compares their results with what the grains have stored.</summary>
sealed class CheckoutLoad(ActorClusterClient client)
{
    const int Callers = 24;
    const int BurstSize = 32;

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(150);

    readonly ConcurrentQueue<CheckoutResult> _results = new();

    /// <summary>The failure of each dead letter, by the identity of its order.</summary>
    readonly ConcurrentDictionary<string, string> _deadLetters = new();

    long _started;
    volatile bool _isStopped;
    Task[] _tasks = [];

    /// <summary>Gets the checkouts that have ended. A sent one ends when its order has committed, or its message is a dead letter.</summary>
    public IReadOnlyCollection<CheckoutResult> Results => _results;

    /// <summary>Runs checkouts before, during and after some faults, and returns their results when all have ended.</summary>
    public async Task<List<CheckoutResult>> RunAsync(Func<Task> faults, bool isStableOnly = false)
    {
        var first = _results.Count;
        _isStopped = false;
        var callers = Enumerable.Range(0, Callers).Select(_ => Task.Run(CallAsync)).ToArray();
        _tasks = [.. callers, WatchDeadLettersAsync(until: Task.WhenAll(callers))];
        try
        {
            await ProgressAsync();
            await faults();
            await ProgressAsync();
        }
        finally
        {
            _isStopped = true;
        }

        await Task.WhenAll(_tasks);
        return [.. _results.Skip(first)];

        async Task CallAsync()
        {
            while (!_isStopped) await CheckOutAsync(isStableOnly, isOffer: false);
        }
    }

    /// <summary>Waits until more checkouts have ended than were in flight.</summary>
    public Task ProgressAsync()
    {
        var goal = _results.Count + (2 * Callers);
        return UntilAsync(
            async () =>
            {
                foreach (var ended in _tasks.Where(task => task.IsCompleted)) await ended;
                return _results.Count >= goal;
            },
            () => $"{_results.Count} of {goal} checkouts have ended");
    }

    /// <summary>Lets more customers buy the offer concurrently than its queue can hold. Call this during <see cref="RunAsync"/>.</summary>
    public Task BurstAsync() => Task.WhenAll(Enumerable.Range(0, BurstSize).Select(_ => CheckOutAsync(isStableOnly: false, isOffer: true)));

    /// <summary>Asserts that no checkout has changed a grain twice, and that each result agrees with its effects.</summary>
    public async Task VerifyAsync()
    {
        var effects = new ConcurrentBag<(string Hop, long Checkout)>();
        await Parallel.ForAsync(0, Store.Customers, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (customer, _) =>
        {
            foreach (var effect in await Store.ReadEffectsAsync(client, customer)) effects.Add(effect);
        });
        foreach (var reserved in await client.Stock(Store.Offer).History()) effects.Add(("Stock", reserved.Checkout));
        await ReadDeadLettersAsync(client, _deadLetters);

        var hops = effects.ToLookup(effect => effect.Checkout, effect => effect.Hop);
        var problems = from result in _results
                       let changed = hops[result.Basket.Number].Order().ToList()
                       let problem = ProblemOf(result, changed)
                       where problem is not null
                       select $"{problem} [{string.Join(", ", changed)}]: {result}";
        AssertNone("checkouts disagree with their effects", problems);
    }

    /// <summary>Fails with the number of the given problems and the first of them.</summary>
    public static void AssertNone<T>(string description, IEnumerable<T> problems)
    {
        var all = problems.ToList();
        Assert.True(all.Count == 0, $"{all.Count} {description}:\n{string.Join('\n', all.Take(20))}");
    }

    /// <summary>Adds the failure of each dead letter under the identity of its receiver.</summary>
    public static async Task ReadDeadLettersAsync(ActorClusterClient client, ConcurrentDictionary<string, string> failures)
    {
        var after = "";
        do
        {
            var page = await client.DeadLetters.ListAsync(after: after);
            foreach (var letter in page.Letters) failures[letter.Identity] = letter.Failure.Message;
            after = page.Next;
        }
        while (after.Length > 0);
    }

    public static string Summarize(IEnumerable<CheckoutResult> results) => string.Join(
        ", ",
        from result in results
        group result by result.Form into form
        orderby form.Key
        select $"{form.Key}s {form.Count()} ({form.Count(one => one.Failure is not null)} failed)");

    string? ProblemOf(CheckoutResult result, List<string> changed)
    {
        if (changed.Distinct().Count() < changed.Count) return "An effect is doubled";
        if (result.Failure is null && changed.Count < Store.Hops.Length) return "An acknowledged checkout is incomplete";
        if (result.Error?.Outcome == OutcomeKind.NotExecuted && changed.Count > 0) return "A call that was not executed has an effect";
        var isDeadLetter = _deadLetters.ContainsKey(Store.OrderIdentity(result.Basket.Number));
        return isDeadLetter && changed.Contains("Order") ? "A dead letter was also delivered" : null;
    }

    async Task CheckOutAsync(bool isStableOnly, bool isOffer)
    {
        var number = Interlocked.Increment(ref _started);
        var basket = new Basket(number, IsStable: isStableOnly || number % 2 == 0, isOffer);
        var isSent = number / 2 % 2 == 0;
        try
        {
            await (isSent ? client.CartOf(number).Submit(basket) : client.CartOf(number).CheckOut(basket));
        }
        catch (RequestFailedException e)
        {
            _results.Enqueue(new(basket, isSent, e));
            return;
        }

        _results.Enqueue(new(basket, isSent, DeadLetter: isSent ? await AwaitDeliveryAsync(number) : null));
    }

    /// <summary>Returns null when an order has committed, or the failure of its message when that is a dead letter.</summary>
    async Task<string?> AwaitDeliveryAsync(long checkout)
    {
        string? deadLetter = null;
        await UntilAsync(
            async () =>
            {
                await Task.Delay(PollInterval);
                var order = Store.OrderIdentity(checkout);
                return _deadLetters.TryGetValue(order, out deadLetter) || (await client.OrderOf(checkout).History()).Count > 0;
            },
            () => $"The message of checkout {checkout} is neither delivered nor a dead letter.");
        return deadLetter;
    }

    async Task WatchDeadLettersAsync(Task until)
    {
        using var timer = new PeriodicTimer(4 * PollInterval);
        while (!until.IsCompleted && await timer.WaitForNextTickAsync()) await ReadDeadLettersAsync(client, _deadLetters);
    }
}
