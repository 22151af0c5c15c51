using System.Collections.Concurrent;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Histories;

namespace ActorCluster.Testing.Transactions;

/// <summary>Uses purses in every supported way, on a simulated or a real cluster, and checks the results. This class is thread-safe.</summary>
/// <param name="purses">The number of purses.</param>
/// <param name="random">Returns a random number below its argument.</param>
sealed class PurseLoad(int purses, Func<int, int> random)
{
    readonly string[] _names = [.. Enumerable.Range(0, purses).Select(i => $"purse-{i}")];
    readonly ListHistory _history = new();
    long _last;

    /// <summary>Gets the counts of outcomes, which show whether a run exercised anything.</summary>
    public ConcurrentDictionary<string, int> Seen { get; } = new(StringComparer.Ordinal);

    public Task BankStepAsync(IGrainCaller grains)
    {
        var (names, amount) = (Draw(2), 1 + random(60));
        var (from, to) = (grains.Purse(names[0]), grains.Purse(names[1]));
        return random(8) switch
        {
            0 or 1 => CountAsync("method", () => from.Pay(names[1], amount)),
            2 or 3 => CountAsync("block", () => grains.RunTransactionAsync(() => Task.WhenAll(from.Add(-amount), to.Add(amount)))),
            4 => CountAsync("later", () => grains.RunTransactionAsync(() => Task.WhenAll(to.Balance(), from.PayLater(names[1], 0)))),
            5 or 6 => CountAsync("method", () => from.PayEach(Draw(1 + (amount % 4 / 3)), amount)),
            _ => CountAsync("audit", () => AuditAsync(grains)),
        };
    }

    public async Task AuditAsync(IGrainCaller grains)
    {
        var total = (await grains.RunTransactionAsync(() => Task.WhenAll(_names.Select(name => grains.Purse(name).Balance())))).Sum();
        Assert.True(total == purses * PurseState.Opening, $"a read-only transaction saw a total of {total}");
    }

    public Task ListStepAsync(IGrainCaller grains, int client)
    {
        var (names, value) = (Draw(3), Interlocked.Increment(ref _last));
        var (first, second) = (grains.Purse(names[0]), grains.Purse(names[1]));
        return random(7) switch
        {
            0 => RecordAsync("plain append", client, names[..1], value, async () =>
            {
                await first.Append(value);
                return [];
            }),
            1 or 2 => RecordAsync("plain read", client, [], 0, () => ReadAsync(grains, names[..1])),
            3 => RecordAsync("read-only", client, [], 0, () => grains.RunTransactionAsync(() => ReadAsync(grains, names))),
            4 => RecordAsync("block", client, names[..2], value, () => grains.RunTransactionAsync(async () =>
            {
                var read = await ReadAsync(grains, names[1..]);
                await first.Append(value);
                await second.Append(value);
                return read;
            })),
            _ => RecordAsync("method", client, names[..2], value, async () =>
                [ListStep.OfRead(names[2], await first.ReadAndAppend(names[2], [names[1]], value))]),
        };
    }

    public async Task CheckListsAsync(IGrainCaller grains)
    {
        while (await RecordAsync("last read", 0, [], 0, () => grains.RunTransactionAsync(() => ReadAsync(grains, _names))) != OperationOutcome.Ok)
            Assert.True(Seen["last read: NotExecuted"] < 5, "the lists cannot be read after all faults have ended");
        if (ListAppendChecker.Check(_history.Transactions) is { } wrong) Assert.Fail(wrong);
    }

    static async Task<ListStep[]> ReadAsync(IGrainCaller grains, string[] names)
    {
        var steps = new List<ListStep>();
        foreach (var name in names) steps.Add(ListStep.OfRead(name, await grains.Purse(name).Values()));
        return [.. steps];
    }

    async Task<OperationOutcome> RecordAsync(string what, int client, string[] appended, long value, Func<Task<ListStep[]>> operation)
    {
        ListStep[] steps = [.. appended.Select(name => ListStep.OfAppend(name, value))];
        var number = _history.Begin(client, steps);
        var outcome = await CountAsync(what, async () => steps = [.. await operation(), .. steps]);
        _history.End(number, outcome, steps);
        return outcome;
    }

    /// <summary>Only an unavailable cluster or an overdraft may fail an operation. A conflict never reaches the caller.</summary>
    async Task<OperationOutcome> CountAsync(string what, Func<Task> operation)
    {
        var outcome = OperationOutcome.Ok;
        try
        {
            await operation();
        }
        catch (OverdrawnException)
        {
            (what, outcome) = ("overdraft", OperationOutcome.NotExecuted);
        }
        catch (RequestFailedException e) when (Failures.IsTransient(e.Error) || e.Error == ErrorCode.SessionExpired)
        {
            outcome = e.Outcome == OutcomeKind.Unknown ? OperationOutcome.Unknown : OperationOutcome.NotExecuted;
        }

        Seen.AddOrUpdate($"{what}: {outcome}", 1, (_, count) => count + 1);
        return outcome;
    }

    string[] Draw(int count) => [.. _names.OrderBy(_ => random(1_000_000)).Take(count)];
}
