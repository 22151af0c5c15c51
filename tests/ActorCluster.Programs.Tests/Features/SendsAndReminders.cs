namespace Programs.Features;

public interface IDigest : IGrain
{
    Task Submit(string ticket, Ulid[] articles);
    Task Collect(string ticket, Ulid[] articles);
    Task Close(string ticket);
    Task Announce(string ticket);
    [ReadOnly] Task<int> Published();
}

public sealed class DigestState
{
    public Queue<Ulid> Pending { get; set; } = [];
    public int Published { get; set; }
}

/// <summary>The reminder of a reentrant grain must see what the latest message has stored.</summary>
[Reentrant]
public sealed class DigestGrain(Approvals approvals) : Grain<DigestState>, IDigest
{
    public Task Submit(string ticket, Ulid[] articles)
    {
        Send(to => to.GetGrain<IDigest>(Identity).Collect(ticket, articles));
        return Task.CompletedTask;
    }

    public Task Collect(string ticket, Ulid[] articles)
    {
        foreach (var article in articles) State.Pending.Enqueue(article);
        Remind("close", TimeSpan.Zero, to => to.GetGrain<IDigest>(Identity).Close(ticket));
        return Task.CompletedTask;
    }

    public Task Close(string ticket)
    {
        State.Published += State.Pending.Distinct().Count();
        State.Pending.Clear();
        Send(to => to.GetGrain<IDigest>(Identity).Announce(ticket));
        return Task.CompletedTask;
    }

    public Task Announce(string ticket) => approvals.RequestAsync(ticket);

    public Task<int> Published() => Task.FromResult(State.Published);
}

sealed class SendsAndReminders : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var digest = run.Grain<IDigest>();
        foreach (var n in run.CallNumbers)
        {
            var ticket = $"digest-{run.Id}-{n}";
            await digest.Submit(ticket, [.. run.Items.Select(_ => Ulid.NewUlid())]);
            await run.Services.GetRequiredService<Approvals>().RequestOf(ticket);
            Assert.Equal(n * run.Size, await digest.Published());
        }
    }
}
