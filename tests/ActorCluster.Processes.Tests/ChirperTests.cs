using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests;

public sealed class ChirperTests
{
    [Fact]
    public async Task Two_users_who_follow_each_other_post_at_the_same_time_and_observe_all_chirps()
    {
        var address = Ports.TakeAddress();
        using var ann = Example.Start("Chirper", "--listen", address);
        await ann.TypeAsync("/observe");
        await ann.LineAsync("Observing @ann.");
        using var bo = Example.Start("Chirper", "--connect", address);

        await bo.TypeAsync("/user bo", "/observe", "/demo");
        await bo.LineAsync("@ann has received 10 chirps, and @bo has received 10.");
        await ann.LineAsync("[ann] @bo now follows you.");
        for (var number = 1; number <= 10; number++)
        {
            await ann.LineAsync($"[ann] @bo: Chirp number {number}.");
            await bo.LineAsync($"[bo] @ann: Chirp number {number}.");
        }

        await bo.TypeAsync("/unfollow ann", "/following", $"/chirp {new string('x', 281)}", "/chirp Clear\e[2J");
        await bo.LineAsync("Following: none");
        await bo.LineAsync("A chirp has at most 280 characters.");
        await ann.LineAsync("[ann] @bo: Clear [2J");
        await bo.TypeAsync("/unobserve", "/quit");
        Assert.True(await bo.EndAsync() == 0, bo.Output);
        await ann.TypeAsync("/followers", "/quit");
        await ann.LineAsync("Followers: none");
        Assert.True(await ann.EndAsync() == 0, ann.Output);
    }
}
