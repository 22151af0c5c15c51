using System.Text.Json;
using ActorCluster.Protocol.Grains;
using Application;

namespace ActorCluster.Compatibility.Tests.Fixture;

/// <summary>Compares what the clients observed with the effects and the dead letters in the cluster.</summary>
sealed record Reconciliation(IReadOnlyList<Attempt> Attempts, IReadOnlyList<Effect> Effects, IReadOnlyList<Effect> DeadLetters)
{
    /// <summary>Waits until pending sends and reminders are settled, and asserts that every acknowledged effect exists exactly once.</summary>
    /// <param name="cluster">Provides the dead letters.</param>
    /// <param name="reader">Provides the effects.</param>
    /// <param name="attempts">The operations of all clients.</param>
    /// <param name="mayWait">The names of the effects that may still be pending.</param>
    public static async Task<Reconciliation> VerifyAsync(
        ApplicationCluster cluster, LoadClient reader, IReadOnlyList<Attempt> attempts, params string[] mayWait)
    {
        using var deadline = new CancellationTokenSource(ApplicationCluster.Timeout);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(5));
        while (true)
        {
            var result = new Reconciliation(attempts, await reader.ReadEffectsAsync(), [.. (await cluster.ReadDeadLettersAsync()).Select(EffectOf)]);
            if (result.Missing(mayWait).Any() && !deadline.IsCancellationRequested)
            {
                await timer.WaitForNextTickAsync();
                continue;
            }

            AssertNone([.. result.Missing(mayWait), .. result.Wrong()]);
            return result;
        }
    }

    /// <summary>Fails with the number of problems of each kind and one example of each.</summary>
    public static void AssertNone(IEnumerable<(string Problem, object Example)> problems)
    {
        var lines = problems.GroupBy(p => p.Problem).Select(g => $"{g.Count()} x {g.Key}, such as {g.First().Example}").ToList();
        Assert.True(lines.Count == 0, string.Join('\n', lines));
    }

    /// <summary>Returns the calls that ended in an error.</summary>
    public IEnumerable<Attempt> Failures => Attempts.Where(attempt => attempt.Receipt is null);

    public string Summary =>
        $"{Attempts.Count} operations, {Effects.Count} effects; failed calls: [{Counts(Failures.Select(attempt => attempt.Method))}]; "
        + $"dead letters: [{Counts(DeadLetters.Select(letter => letter.Name))}]";

    IEnumerable<(string, object)> Missing(string[] mayWait)
    {
        var found = Effects.Concat(DeadLetters).Select(effect => (effect.Operation, effect.Name)).ToHashSet();
        return from attempt in Attempts
               from name in attempt.Receipt?.Effects ?? []
               where !mayWait.Contains(name) && !found.Contains((attempt.Operation, name))
               select ($"{name} is acknowledged but lost", (object)attempt);
    }

    IEnumerable<(string, object)> Wrong()
    {
        var attempts = Attempts.ToDictionary(attempt => attempt.Operation);
        var seen = new HashSet<(long, string)>();
        foreach (var effect in Effects.Concat(DeadLetters))
        {
            if (!seen.Add((effect.Operation, effect.Name))) yield return ($"{effect.Name} is duplicated", effect);
            if (effect.Count != Operations.CountOf(effect.Operation)) yield return ($"{effect.Name} has a wrong count", effect);
            if (!attempts.TryGetValue(effect.Operation, out var attempt)) yield return ($"{effect.Name} belongs to no operation", effect);
            else if (attempt.IsNotExecuted) yield return ($"{effect.Name} exists although its call was reported as not executed", attempt);
            else if (attempt.Receipt?.Effects.Contains(effect.Name) == false) yield return ($"{effect.Name} is not on its receipt", effect);
        }
    }

    /// <summary>Returns the effect that a dead letter would have had, so that its stored arguments are verified too.</summary>
    static Effect EffectOf(DeadLetter letter)
    {
        var arguments = JsonElement.Parse(letter.Message.Span);
        return new(letter.MessageType.Split('/')[^1], Number("id", "Operation"), (int)Number("count", "quantity", "Count"));

        long Number(params string[] names) => arguments.EnumerateObject().Where(p => names.Contains(p.Name)).Sum(p => p.Value.GetInt64());
    }

    static string Counts(IEnumerable<string> names) => string.Join(", ", names.CountBy(name => name).Select(count => $"{count.Value} {count.Key}"));
}
