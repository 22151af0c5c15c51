namespace Market.Grains;

public sealed class Visit
{
    public int Calls { get; set; }
}

public sealed class SessionState
{
    public int Activations { get; set; }
}

public sealed class SessionGrain(Visit visit) : Grain<SessionState>, ISession
{
    public Task<(int Activations, int Calls)> Touch() => Task.FromResult((State.Activations, ++visit.Calls));

    public Task Leave()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    protected override Task OnActivateAsync(CancellationToken ct) => Task.FromResult(++State.Activations);

    protected override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken ct) =>
        Grains.Cart(Identity).Add(reason.ToString(), State.Activations);
}
