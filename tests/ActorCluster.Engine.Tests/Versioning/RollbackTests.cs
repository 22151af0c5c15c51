using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Versioning;

/// <summary>After a rollback, a grain replaces objects that the newer version has stored with <c>IsVerified</c>.</summary>
public sealed class RollbackTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_a_copy_keeps_the_property(bool inCollection)
    {
        var isRolledBack = false;
        using var test = new GrainTest(_ => isRolledBack ? new OldPurseGrain() : new NewPurseGrain(), "purse");
        var (old, current) = (test.GetGrain<IOldPurse>("test", "purse"), test.GetGrain<INewPurse>("test", "purse"));
        await current.Verify();

        Assert.Equal((true, true), await AfterAsync(() => old.Rename("bob", inCollection)));
        Assert.Equal((false, true), await AfterAsync(() => old.ReplaceCard("5555", inCollection)));
        Assert.Equal((false, true), await AfterAsync(async () =>
        {
            var doubt = await Assert.ThrowsAnyAsync<GrainCallException>(() => old.CreatePass("5555", "eve", inCollection));
            Assert.Contains("'IsVerified'", doubt.Message, StringComparison.Ordinal);
        }));
        Assert.Equal((false, false), await AfterAsync(() => old.SetPass(new("5555", "eve"), inCollection)));

        async Task<(bool Card, bool Pass)> AfterAsync(Func<Task> call)
        {
            isRolledBack = true;
            test.Restart();
            await call();
            isRolledBack = false;
            test.Restart();
            return await current.AreVerified(inCollection);
        }
    }
}

public sealed record OldPass(string Number, string Holder);

public interface IOldPurse : IGrain
{
    Task Rename(string holder, bool inCollection);

    Task ReplaceCard(string number, bool inCollection);

    Task CreatePass(string number, string holder, bool inCollection);

    Task SetPass(OldPass pass, bool inCollection);
}

public interface INewPurse : IGrain
{
    Task Verify();

    Task<(bool Card, bool Pass)> AreVerified(bool inCollection);
}

sealed class OldPurseGrain : Grain<OldPurseGrain.Contents>, IOldPurse
{
    DurableDictionary<int, Card> Cards => GetDictionary<int, Card>("cards");

    DurableDictionary<int, OldPass> Passes => GetDictionary<int, OldPass>("passes");

    public Task Rename(string holder, bool inCollection) => SetPass((inCollection ? Passes[0] : State.Pass!) with { Holder = holder }, inCollection);

    public Task ReplaceCard(string number, bool inCollection)
    {
        if (inCollection) Cards[0] = new Card { Number = number, Holder = Cards[0].Holder };
        else State.Card = new Card { Number = number, Holder = State.Card!.Holder };
        return Task.CompletedTask;
    }

    public Task CreatePass(string number, string holder, bool inCollection) => SetPass(new(number, holder), inCollection);

    public Task SetPass(OldPass pass, bool inCollection)
    {
        if (!inCollection) State.Pass = pass;
        else if (Passes[0] != pass) Passes[0] = pass;
        return Task.CompletedTask;
    }

    public sealed class Contents
    {
        public Card? Card { get; set; }

        public OldPass? Pass { get; set; }
    }

    public sealed class Card
    {
        public string Number { get; set; } = "";

        public string Holder { get; set; } = "";
    }
}

sealed class NewPurseGrain : Grain<NewPurseGrain.Contents>, INewPurse
{
    DurableDictionary<int, Card> Cards => GetDictionary<int, Card>("cards");

    DurableDictionary<int, Card> Passes => GetDictionary<int, Card>("passes");

    public Task Verify()
    {
        (State.Card, State.Pass, Cards[0], Passes[0]) = (Verified(), Verified(), Verified(), Verified());
        return Task.CompletedTask;
    }

    public Task<(bool Card, bool Pass)> AreVerified(bool inCollection) =>
        Task.FromResult(inCollection ? (Cards[0].IsVerified, Passes[0].IsVerified) : (State.Card!.IsVerified, State.Pass!.IsVerified));

    static Card Verified() => new("4111", "ann", IsVerified: true);

    public sealed class Contents
    {
        public Card? Card { get; set; }

        public Card? Pass { get; set; }
    }

    public sealed record Card(string Number, string Holder, bool IsVerified);
}
