using System.Collections.Concurrent;

namespace Market.Workflows;

/// <summary>An injected service with an effect that no turn can undo.</summary>
public sealed class Cards
{
    readonly ConcurrentDictionary<string, int> _charges = new();

    /// <summary>Returns how often this process has charged the card.</summary>
    public async Task<int> ChargeAsync(string card, CancellationToken ct)
    {
        await Task.Delay(1, ct);
        return _charges.AddOrUpdate(card, 1, (_, count) => count + 1);
    }
}
