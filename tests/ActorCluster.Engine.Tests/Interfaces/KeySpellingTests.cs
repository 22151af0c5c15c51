using System.Text;
using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Interfaces;

public interface ISpelledPurse : IGrainWithGuidKey
{
    Task<int> Add(int cents);

    Task Deposit(int cents);
}

/// <summary>Another spelling of a key or a member never silently becomes an empty grain.</summary>
public sealed class KeySpellingTests : RuleTest
{
    const string Kind = "purse";

    static readonly Guid Key = new("0f8fad5b-d9cb-469f-a165-70867728950e");
    static readonly string Hyphenated = Key.ToString("D");

    [Theory]
    [InlineData("0f8fad5b-d9cb-469f-a165-70867728950e", "Cents", "write it as '0f8fad5bd9cb469fa16570867728950e'")]
    [InlineData("0f8fad5bd9cb469fa16570867728950e", "cents", "has no property 'cents'; write it as 'Cents'")]
    public void An_import_rejects_another_spelling_and_names_the_right_one(string identity, string member, string advice) => Run(AddPurse, async () =>
    {
        using var file = new MemoryStream(Encoding.UTF8.GetBytes($$$"""{"identity":"{{{identity}}}","state":{"{{{member}}}":5}}"""));

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => Cluster.Transfer(0).ImportAsync(Kind, file));

        Assert.Contains(advice, failure.Message, StringComparison.Ordinal);
        Assert.Equal(0, await Client.ListGrains(Kind).CountAsync());
    });

    [Fact]
    public void A_call_is_rejected_unless_a_grain_is_stored_under_its_spelling_and_a_message_keeps_its_target() => Run(AddPurse, async () =>
    {
        var misspelled = Client.GetGrain<ISpelledPurse>(Hyphenated, Kind);
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => misspelled.Add(1));
        Assert.Contains($"use the identity '{Key:N}'", failure.Message, StringComparison.Ordinal);

        await Probe("sender").Plain(Script(me => me.Send(to => to.GetGrain<ISpelledPurse>(Hyphenated, Kind).Deposit(5))));
        await Delay(1_000);

        Assert.Equal(6, await misspelled.Add(1));
        Assert.Equal(1, await Client.GetGrain<ISpelledPurse>(Key, Kind).Add(1));
    });

    [Fact]
    public void A_repair_does_not_create_a_grain_under_another_spelling() => Run(AddPurse, async () =>
    {
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Cluster.Repair().ReplaceStateAsync(Kind, Hyphenated, "{}", null));

        Assert.Contains($"use the identity '{Key:N}'", failure.Message, StringComparison.Ordinal);
        await Cluster.Repair().ReplaceStateAsync(Kind, GrainKeys.ToIdentity(Key), "{}", null);
    });

    [Fact]
    public void An_identity_that_is_cut_inside_an_emoji_is_rejected() => Run(async () =>
    {
        var cut = "a😀"[..2];
        Func<Task>[] entrances =
        [
            () => Probe(cut).Plain(Script(_ => Task.CompletedTask)),
            () => Probe("sender").Plain(Script(me => me.Send(to => to.Probe(cut).Plain(0)))),
            () => Client.PublishAsync(cut, new Purse()),
            () => Client.PublishAsync(new KeyedTopic("keyed"), cut, new Purse()),
        ];
        foreach (var enter in entrances)
            Assert.Contains("surrogate", (await Assert.ThrowsAnyAsync<Exception>(enter)).Message, StringComparison.Ordinal);
        await Probe("a😀").Plain(Script(_ => Task.CompletedTask));
    });

    static GrainKinds AddPurse(GrainKinds kinds) => kinds.Add(Kind, () => new PurseGrain());

    public sealed class Purse
    {
        public int Cents { get; set; }
    }

    sealed class PurseGrain : Grain<Purse>, ISpelledPurse
    {
        public Task<int> Add(int cents) => Task.FromResult(State.Cents += cents);

        public Task Deposit(int cents) => Add(cents);
    }
}
