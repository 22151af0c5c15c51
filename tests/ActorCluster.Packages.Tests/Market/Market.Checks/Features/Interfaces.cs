namespace Market.Checks;

/// <summary>Checks overloads, base and generic interfaces, and references: docs/guides/interfaces.md.</summary>
sealed class Interfaces : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var (author, reader) = (Grains.Member($"{id}/author"), Grains.Member(id));
        await reader.Follow(author);
        await reader.Follow(author);
        await author.Post("a");
        var follower = Assert.Single(await author.Post("b", 2));
        Assert.Equal(new GrainId("member", id), follower.GetGrainId());
        Assert.Equal(reader, follower);
        await follower.Notify("c");
        await Grains.GetGrain<IFollower>(id).Notify("d");
        Assert.Equal<string>(["a", "bb", "c", "d"], await Grains.GetGrain<IInbox>(id).Read());
        Assert.Equal<string>(["a", "bb", "c", "d"], await follower.AsReference<IInbox>().Read());

        Assert.Null(await Grains.Cache<Address>(id).Swap(new Address("Oslo")));
        Assert.Equal(new Address("Oslo"), await Grains.Cache<Address>(id).Swap(new Address("Rome")));
        await Fails(ErrorCode.UnknownKind, OutcomeKind.NotExecuted, () => Grains.Cache<Money>(id).Swap(default));
    }
}
