namespace Chirper;

/// <summary>Prints what happens in one account.</summary>
sealed class ConsoleViewer(string user) : IChirperViewer
{
    /// <summary>Prints a line without its control characters, with which other users could otherwise control the terminal.</summary>
    public static void Print(string line) => Console.WriteLine(string.Concat(line.Select(c => char.IsControl(c) ? ' ' : c)));

    public void NewChirp(ChirperMessage message) => Print($"[{user}] @{message.PublisherUserName}: {message.Message}");

    public void SubscriptionAdded(string username) => Print($"[{user}] You now follow @{username}.");

    public void SubscriptionRemoved(string username) => Print($"[{user}] You no longer follow @{username}.");

    public void NewFollower(string username) => Print($"[{user}] @{username} now follows you.");
}
