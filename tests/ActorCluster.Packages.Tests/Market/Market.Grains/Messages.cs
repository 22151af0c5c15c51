using ActorCluster.Protocol.Grains;

namespace Market.Grains;

public sealed class MailerGrain : Grain<Tally>, IMailer
{
    public MailerGrain() => On<Undelivered>(_ => { State.Count++; });

    public Task Mail(IFollower follower, string[] texts)
    {
        foreach (var text in texts) Send(to => to.GetGrain(follower).Notify(text));
        return Task.CompletedTask;
    }

    public void Forward(IFollower follower, string text) => Send(to => to.GetGrain(follower).Notify(text));

    public Task Charge(int cents)
    {
        Send(to => to.Account(Identity).Add(-cents));
        return Task.CompletedTask;
    }

    public Task<int> Undelivered() => Task.FromResult(State.Count);
}
