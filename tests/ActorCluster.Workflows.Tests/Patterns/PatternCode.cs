using System.Collections.Immutable;
using ActorCluster.Workflows.Tests.Generated;

namespace ActorCluster.Workflows.Tests.Patterns;

/// <summary>What a generated workflow gets from the process that runs it.</summary>
/// <param name="Witness">Records the effects of its steps.</param>
/// <param name="Hashes">The string hashes of that process.</param>
/// <param name="IsDeployed">Whether it has the newer code.</param>
/// <param name="Work">Takes the time of a step.</param>
sealed record Surroundings(Witness Witness, IEqualityComparer<string> Hashes, bool IsDeployed, Func<Task> Work);

[Workflow("patterns")]
public sealed class PatternWorkflow(Script script) : Scripted(script);

/// <summary>Runs generated parts as one execution of a workflow.</summary>
sealed class PatternCode(WorkflowContext flow, Surroundings around)
{
    public async Task<string> RunAsync(Part[] parts)
    {
        var results = new List<string>();
        foreach (var part in parts) results.Add(await RunAsync(part));
        return string.Join('|', results);
    }

    static string Join(IEnumerable<string> receipts) => string.Join(' ', receipts.Order(StringComparer.Ordinal));

    async Task<string> RunAsync(Part part) => part.Pattern switch
    {
        Pattern.OrderedLoop => await PayAllAsync(part, Ordered(part.Variant)),
        Pattern.HashedLoop => await PayAllAsync(part, Hashed(part.Variant)),
        Pattern.LostRace => await LoseRaceAsync(part.Name),
        Pattern.FanOut => await FanOutAsync(part.Name),
        Pattern.Patch => await ChargeAsync(part.Name, around.IsDeployed && flow.Patched(part.Name) ? "new" : "old"),
        Pattern.Sleep => await SleepAsync(part.Name),
        _ => await ChangeAsync(part),
    };

    IEnumerable<string> Hashed(int variant) => variant % 2 == 0
        ? Part.People.ToImmutableHashSet(around.Hashes)
        : Part.People.ToImmutableDictionary(person => person, around.Hashes).Select(pair => pair.Value);

    IEnumerable<string> Ordered(int variant) => variant switch
    {
        0 => new List<string>(Part.People),
        1 => new Queue<string>(Part.People),
        2 => Part.People.ToDictionary(person => person, around.Hashes).Keys,
        3 => new SortedSet<string>(Hashed(variant), StringComparer.Ordinal),
        _ => Hashed(variant).Order(StringComparer.Ordinal),
    };

    async Task<string> PayAllAsync(Part part, IEnumerable<string> people)
    {
        if (part.IsParallel) return Join(await Task.WhenAll(people.Select(person => PayAsync(part.Name, person))));
        var receipts = new List<string>();
        foreach (var person in people) receipts.Add(await PayAsync(part.Name, person));
        return Join(receipts);
    }

    async Task<string> PayAsync(string name, string person) => $"{person}={await flow.Step(name, step => DoAsync(step, $"{name} {person}", person))}";

    async Task<string> FanOutAsync(string name)
    {
        using var slots = new SemaphoreSlim(2);
        return Join(await Task.WhenAll(Part.People.Select(async person =>
        {
            await slots.WaitAsync();
            try
            {
                return await PayAsync(name, person);
            }
            finally
            {
                slots.Release();
            }
        })));
    }

    async Task<string> LoseRaceAsync(string name)
    {
        await Task.WhenAny(flow.WaitForKeyedSignal<Approved>(name), flow.Delay(TimeSpan.FromMilliseconds(200)));
        await flow.Step(name, step => DoAsync(step, $"{name} asks", ""));
        return (await flow.WaitForKeyedSignal<Approved>(name))!.By;
    }

    Task<string> ChargeAsync(string name, string provider) => flow.Step($"{name}-{provider}", step => DoAsync(step, $"{name} charge", name));

    async Task<string> SleepAsync(string name)
    {
        await flow.Delay(TimeSpan.FromSeconds(4));
        return name;
    }

    Task<string> ChangeAsync(Part part) => part.Variant switch
    {
        0 => ChangeAsync(part, () => new Order(), order => order.Number = 4711, order => order.Number),
        1 => ChangeAsync(part, () => new List<int>(), all => all.Insert(0, 4711), all => all.FirstOrDefault()),
        2 => ChangeAsync(part, () => new Dictionary<string, int>(), all => all["a"] = 4711, all => all.GetValueOrDefault("a")),
        3 => ChangeAsync(part, () => new Invoice([new()]), one => one.Orders[0].Number = 4711, one => one.Orders[0].Number),
        4 => ChangeAsync(part, () => new DisposableOrder(), order => order.Number = 4711, order => order.Number),
        5 => ChangeAsync(part, () => new Queue<int>(), all => all.Enqueue(4711), all => all.FirstOrDefault()),
        _ => ChangeAsync(part, () => new ActiveOrder(), order => order.Number = 4711, order => order.Number),
    };

    async Task<string> ChangeAsync<T>(Part part, Func<T> create, Action<T> assignNumber, Func<T, int> numberOf)
    {
        var (name, value, returns) = (part.Name, create(), part.Pattern == Pattern.ReturnedValue);
        var options = new StepOptions { DiscardsChanges = part.Pattern == Pattern.DiscardedChange };
        var saved = await flow.Step($"{name}-save", SaveAsync, options);
        var shipped = returns ? saved : value;
        return await flow.Step($"{name}-ship", step => DoAsync(step, $"{name} ship", $"{numberOf(shipped)}"));

        async Task<T> SaveAsync(StepContext step)
        {
            await DoAsync(step, $"{name} save", "");
            var changed = returns ? create() : value;
            assignNumber(changed);
            return changed;
        }
    }

    /// <summary>An effect may be repeated, but only with its first key and its first value.</summary>
    async Task<string> DoAsync(StepContext step, string effect, string value)
    {
        around.Witness.See($"the key of {effect}", step.IdempotencyKey);
        around.Witness.See($"the effect of {step.IdempotencyKey}", $"{effect} {value}");
        await around.Work();
        return value;
    }

    public class Order
    {
        public int Number { get; set; }
    }

    public sealed record Invoice(Order[] Orders);

    public sealed class DisposableOrder : Order, IDisposable
    {
        public void Dispose() => Number = -1;
    }

    public sealed class ActiveOrder : Order
    {
        public Task<int> LoadAsync() => Task.FromResult(Number);
    }
}
