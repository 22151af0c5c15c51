namespace Market.Checks;

/// <summary>Checks exceptions, kept changes and cancellation: docs/guides/grain-failures.md.</summary>
sealed class Failures : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var safe = Grains.Safe(id);
        var failure = await Fails(ErrorCode.GrainFailed, OutcomeKind.NotExecuted, () => safe.Break(100));
        var cause = Assert.IsType<RemoteGrainException>(failure.InnerException);
        Assert.Equal("System.InvalidOperationException", cause.TypeName);
        Assert.Contains("SafeGrain.Break", cause.StackTrace, StringComparison.Ordinal);

        var wrong = await Assert.ThrowsAsync<WrongPinException>(() => safe.Open(1));
        Assert.Equal((1, "Attempt 1 has failed."), (wrong.Attempts, wrong.Message));
        Assert.Equal(2, (await Assert.ThrowsAsync<WrongPinException>(() => Grains.Safe($"{id}/other").OpenOther(id, 2))).Attempts);

        using var cancellation = new CancellationTokenSource();
        var hanging = safe.Hang(cancellation.Token);
        await Eventually(async () => Assert.Single(await Grains.Cart(id).Items()));
        Assert.Equal(2, await safe.Attempts());
        await cancellation.CancelAsync();
        await Fails(ErrorCode.DeadlineExceeded, OutcomeKind.Unknown, () => hanging);
        Assert.Equal(3, (await Assert.ThrowsAsync<WrongPinException>(() => safe.Open(3))).Attempts);
    }
}
