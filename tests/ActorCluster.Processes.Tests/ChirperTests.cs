using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Processes.Tests;

public sealed class ChirperTests
{
    [Fact]
    public async Task Two_users_who_follow_each_other_post_at_the_same_time_and_observe_all_chirps()
    {
        var address = Ports.TakeAddress();
        using var ann = new ExampleTerminal("Chirper", "--listen", address);
        await ann.TypeAsync("/observe");
        await ann.ShowsAsync("Observing @ann.");
        using var bo = new ExampleTerminal("Chirper", "--connect", address);

        await bo.TypeAsync("/user bo", "/observe", "/demo");
        await bo.ShowsAsync("@ann has received 10 chirps, and @bo has received 10.");
        await ann.ShowsAsync("[ann] @bo now follows you.");
        for (var number = 1; number <= 10; number++)
        {
            await ann.ShowsAsync($"[ann] @bo: Chirp number {number}.");
            await bo.ShowsAsync($"[bo] @ann: Chirp number {number}.");
        }

        await bo.TypeAsync("/unfollow ann", "/following", $"/chirp {new string('x', 281)}", "/chirp Clear\e[2J");
        await bo.ShowsAsync("Following: none");
        await bo.ShowsAsync("A chirp has at most 280 characters.");
        await ann.ShowsAsync("[ann] @bo: Clear [2J");
        await bo.TypeAsync("/unobserve", "/quit");
        await bo.ExitsAsync();
        await ann.TypeAsync("/followers", "/quit");
        await ann.ShowsAsync("Followers: none");
        await ann.ExitsAsync();
    }
}
