using ActorCluster.Testing.Transactions;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>Transfers money between purses and appends to their lists, as a client of the storage nodes.</summary>
sealed class BankLoad(IGrainCaller grains) : IApplicationLoad
{
    readonly PurseLoad _purses = new(purses: 24, Random.Shared.Next);

    public int Failures => _purses.Seen
        .Where(seen => !seen.Key.EndsWith(": Ok", StringComparison.Ordinal) && !seen.Key.StartsWith("overdraft", StringComparison.Ordinal))
        .Sum(seen => seen.Value);

    public Task StepAsync(int caller, Func<Task<string>> route) =>
        caller % 2 == 0 ? _purses.BankStepAsync(grains) : _purses.ListStepAsync(grains, caller);

    public Task ProbeAsync() => grains.Purse("probe").Balance();

    public async Task VerifyAsync()
    {
        await _purses.AuditAsync(grains);
        await _purses.CheckListsAsync(grains);
        Assert.Superset(new HashSet<string> { "method: Ok", "block: Ok" }, _purses.Seen.Keys.ToHashSet());
    }

    public override string ToString() => string.Join(", ", _purses.Seen.OrderBy(seen => seen.Key, StringComparer.Ordinal));
}
