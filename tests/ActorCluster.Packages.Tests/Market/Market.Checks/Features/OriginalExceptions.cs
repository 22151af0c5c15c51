using ActorCluster.Client;

namespace Market.Checks;

/// <summary>Checks a second client that gets the original exceptions: docs/guides/grain-failures.md#framework-exceptions.</summary>
sealed class OriginalExceptions : Check
{
    public override int Runs => 1;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var options = new ActorClusterClientOptions { RequestTimeout = Timeout, OriginalExceptions = true };
        await using var client = await ActorClusterClient.ConnectAsync(Caller.Seeds, options, ct);
        var safe = client.Safe(id);
        var broken = await Assert.ThrowsAsync<InvalidOperationException>(() => safe.Break(100));
        Assert.Equal("The safe is too strong.", broken.Message);
        Assert.Contains("SafeGrain.Break", broken.StackTrace, StringComparison.Ordinal);
        Assert.Equal((ErrorCode.GrainFailed, OutcomeKind.NotExecuted), FailureOf(broken));

        // The option belongs to one caller, and not to its process.
        await Fails(ErrorCode.GrainFailed, OutcomeKind.NotExecuted, () => Grains.Safe(id).Break(100));

        using var cancellation = new CancellationTokenSource();
        var hanging = safe.Hang(cancellation.Token);
        await Eventually(async () => Assert.Single(await Grains.Cart(id).Items()));
        await cancellation.CancelAsync();
        var canceled = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => hanging);
        Assert.Equal(cancellation.Token, canceled.CancellationToken);
        Assert.Equal((ErrorCode.DeadlineExceeded, OutcomeKind.Unknown), FailureOf(canceled));
        Assert.Equal(1, (await Assert.ThrowsAsync<WrongPinException>(() => safe.Open(1))).Attempts);
    }

    static (ErrorCode, OutcomeKind)? FailureOf(Exception e) => RequestFailedException.Find(e) is { } found ? (found.Error, found.Outcome) : null;
}
