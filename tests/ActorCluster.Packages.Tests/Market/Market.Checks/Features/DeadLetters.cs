namespace Market.Checks;

/// <summary>Checks that a failing message becomes a dead letter, and can be retried: docs/guides/dead-letters.md.</summary>
sealed class DeadLetters : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        await Grains.Mailer(id).Charge(30);
        await Eventually(async () => Assert.Equal(1, await Grains.Mailer(id).Undelivered()));
        var letter = Assert.Single((await Caller.DeadLetters.ListAsync("account", ct: ct)).Letters, letter => letter.Identity == id);
        Assert.Equal(("mailer", id), (letter.SenderKind, letter.SenderIdentity));

        await Grains.Account(id).Add(100);
        Assert.True(await Caller.DeadLetters.RetryAsync(letter.Id, ct));
        await Eventually(async () => Assert.Equal(70, await Grains.Account(id).Balance()));
        Assert.Null(await Caller.DeadLetters.GetAsync(letter.Id, ct));
    }
}
