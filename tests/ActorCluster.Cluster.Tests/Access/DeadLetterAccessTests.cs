using ActorCluster.Protocol;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>Dead letters hold arguments and stack traces, so only operators may read or change them.</summary>
[Collection(TokensCollection.Name)]
public sealed class DeadLetterAccessTests(GuardedApis cluster)
{
    const string Id = "0123456789abcdef0123456789abcdef";

    [Theory]
    [InlineData("reader")]
    [InlineData("writer")]
    public async Task Other_roles_get_only_the_summary(string role)
    {
        await using var client = await cluster.ConnectAsync(role, node: 0);
        var letters = client.DeadLetters;
        Func<Task>[] calls = [() => letters.ListAsync(), () => letters.GetAsync(Id), () => letters.RetryAsync(Id), () => letters.DiscardAsync(Id)];
        foreach (var call in calls) Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAnyAsync<RequestFailedException>(call)).Error);
        Assert.NotNull(await letters.GetSummaryAsync());
    }

    [Fact]
    public async Task An_operators_retries_and_discards_are_audited()
    {
        await using var client = await cluster.ConnectAsync("operator", node: 0);
        Assert.Null(await client.DeadLetters.GetAsync(Id));
        Assert.False(await client.DeadLetters.RetryAsync(Id));
        Assert.False(await client.DeadLetters.DiscardAsync(Id));

        string[] expected = [$"retry dead letter {Id}", $"discard dead letter {Id}"];
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var again = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (expected.Except((await client.Access.AuditAsync(1_000)).Where(entry => entry.By == "operator").Select(entry => entry.What)).Any())
            await again.WaitForNextTickAsync(deadline.Token);
        var entries = (await client.Access.AuditAsync(1_000)).Where(entry => expected.Contains(entry.What));
        Assert.All(entries, entry => Assert.Equal("not found", entry.Outcome));
    }
}
