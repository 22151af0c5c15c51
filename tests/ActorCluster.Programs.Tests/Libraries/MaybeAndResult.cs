using CSharpFunctionalExtensions;

namespace Programs.Libraries;

public interface ILockers : IGrain
{
    Task Install(int count);
    Task<Result<int>> Rent(string tenant);
    [ReadOnly] Task<Maybe<string>> TenantOf(int number);
}

public sealed class Locker(int id) : Entity<int>(id)
{
    public Maybe<string> Tenant { get; set; }
}

public sealed class LockersState
{
    public List<Locker> Lockers { get; set; } = [];
}

public sealed class LockersGrain : Grain<LockersState>, ILockers
{
    public Task Install(int count) => Task.FromResult(State.Lockers = [.. Enumerable.Range(1, count).Select(id => new Locker(id))]);

    public Task<Result<int>> Rent(string tenant) => Task.FromResult(
        State.Lockers.TryFirst(locker => locker.Tenant.HasNoValue)
            .ToResult("All lockers are rented.")
            .Tap(locker => locker.Tenant = tenant)
            .Map(locker => locker.Id));

    public Task<Maybe<string>> TenantOf(int number) => Task.FromResult(State.Lockers[number - 1].Tenant);
}

sealed class MaybeAndResult : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var lockers = run.Grain<ILockers>();
        if (!run.IsRestarted) await lockers.Install(run.Size);
        foreach (var n in run.CallNumbers) Assert.Equal(n, (await lockers.Rent($"tenant{n}")).Value);
        Assert.Equal("All lockers are rented.", (await run.Grain<ILockers>("-none").Rent("ann")).Error);
        Assert.Equal("tenant2", (await lockers.TenantOf(2)).Value);
    }
}
