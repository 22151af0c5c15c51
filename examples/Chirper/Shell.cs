using ActorCluster;
using ActorCluster.Protocol;
using static Chirper.ConsoleViewer;

namespace Chirper;

/// <summary>Executes the commands that the user types.</summary>
sealed class Shell(IGrainCaller grains)
{
    const string Help = """
        /user NAME                     Switch to an account.
        /chirp TEXT                    Post a message.
        /follow NAME, /unfollow NAME   Start or stop following a user.
        /following, /followers         List the users that you follow, or that follow you.
        /observe, /unobserve           Start or stop printing the account's events.
        /demo                          Let ann and bo follow each other and post at the same time.
        /help, /quit
        """;

    IChirperAccount _account = grains.GetGrain<IChirperAccount>("ann");
    IChirperViewer? _viewer;

    string User => _account.GetPrimaryKeyString();

    public async Task RunAsync()
    {
        Console.WriteLine($"{Help}\nYou are @{User}.");
        while (Console.ReadLine()?.Trim() is { } line and not "/quit")
        {
            try
            {
                await ExecuteAsync(line.Split(' ', 2, StringSplitOptions.TrimEntries));
            }
            catch (RequestFailedException e)
            {
                Print($"The command failed: {e.Message}");
            }
        }
    }

    ValueTask ExecuteAsync(string[] command) => command switch
    {
        ["/user", var name] => SwitchAsync(name),
        ["/chirp", var text] => _account.PublishMessageAsync(text),
        ["/follow", var name] => _account.FollowUserIdAsync(name),
        ["/unfollow", var name] => _account.UnfollowUserIdAsync(name),
        ["/following"] => ListAsync("Following", _account.GetFollowingListAsync()),
        ["/followers"] => ListAsync("Followers", _account.GetFollowersListAsync()),
        ["/observe"] => ObserveAsync(),
        ["/unobserve"] => UnobserveAsync(),
        ["/demo"] => DemoAsync(),
        _ => new(Console.Out.WriteLineAsync(Help)),
    };

    static async ValueTask ListAsync<T>(string title, ValueTask<T> users) where T : IEnumerable<string> =>
        Print($"{title}: {string.Join(", ", (await users).DefaultIfEmpty("none"))}");

    async ValueTask SwitchAsync(string name)
    {
        await UnobserveAsync();
        _account = grains.GetGrain<IChirperAccount>(name);
        Print($"You are @{User}.");
    }

    async ValueTask ObserveAsync()
    {
        _viewer ??= grains.CreateObjectReference<IChirperViewer>(new ConsoleViewer(User), onGap: ResubscribeAsync);
        await _account.SubscribeAsync(_viewer);
        Print($"Observing @{User}.");
    }

    async Task ResubscribeAsync()
    {
        Print("The connection was interrupted, so some events may be missing.");
        if (_viewer is { } viewer) await _account.SubscribeAsync(viewer);
    }

    async ValueTask UnobserveAsync()
    {
        if (_viewer is null) return;
        await _account.UnsubscribeAsync(_viewer);
        grains.DeleteObjectReference(_viewer);
        _viewer = null;
    }

    async ValueTask DemoAsync()
    {
        var (ann, bo) = (grains.GetGrain<IChirperAccount>("ann"), grains.GetGrain<IChirperAccount>("bo"));
        await Task.WhenAll(ann.FollowUserIdAsync("bo").AsTask(), bo.FollowUserIdAsync("ann").AsTask());
        await Task.WhenAll(
            from number in Enumerable.Range(1, 10)
            from account in new[] { ann, bo }
            select account.PublishMessageAsync($"Chirp number {number}.").AsTask());
        var (toAnn, toBo) = (await ann.GetReceivedMessagesAsync(100), await bo.GetReceivedMessagesAsync(100));
        Print($"@ann has received {toAnn.Count} chirps, and @bo has received {toBo.Count}.");
    }
}
