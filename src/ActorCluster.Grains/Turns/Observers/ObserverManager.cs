using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Grains;

/// <summary>
/// Holds a grain's subscriptions, and removes those that have expired or whose observer is gone. In a field, it lasts as long as the activation. As
/// a member of the state, it survives deactivation and failover.
/// </summary>
/// <typeparam name="TIdentity">The key of a subscription.</typeparam>
/// <typeparam name="TObserver">The observer interface.</typeparam>
public partial class ObserverManager<TIdentity, TObserver> where TIdentity : notnull where TObserver : IGrainObserver
{
    [NonSerialized]
    readonly ILogger? _log;

    /// <summary>Creates a manager whose subscriptions do not need to be renewed.</summary>
    public ObserverManager()
    {
    }

    /// <summary>Creates a manager whose subscriptions expire unless they are renewed.</summary>
    /// <param name="expiration">How long a subscription lasts after the last call of <see cref="Subscribe"/>.</param>
    /// <param name="log">Receives a debug entry for each removal. It is not stored with a state.</param>
    public ObserverManager(TimeSpan expiration, ILogger? log = null)
    {
        if (expiration != Timeout.InfiniteTimeSpan) ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(expiration, TimeSpan.Zero);
        (ExpirationDuration, _log) = (expiration == Timeout.InfiniteTimeSpan ? null : expiration, log);
    }

    /// <summary>Gets or sets how long a subscription lasts unless it is renewed, or null for no limit.</summary>
    public TimeSpan? ExpirationDuration { get; set; }

    /// <summary>Gets the number of subscriptions, including those that the next notification will remove.</summary>
    [JsonIgnore]
    public int Count => Subscriptions.Count;

    /// <summary>Gets a copy of the subscriptions.</summary>
    [JsonIgnore]
    public IReadOnlyDictionary<TIdentity, TObserver> Observers => Subscriptions.ToDictionary(pair => pair.Key, pair => pair.Value.Observer);

    [JsonInclude]
    internal Dictionary<TIdentity, Subscription> Subscriptions { get; set; } = [];

    static DateTimeOffset Now => Turn.Current?.Now ?? TimeProvider.System.GetUtcNow();

    /// <summary>Adds a subscription, or renews the one that has the key.</summary>
    public void Subscribe(TIdentity id, TObserver observer)
    {
        ArgumentNullException.ThrowIfNull(observer);
        // This bounds the growth of a grain that rarely notifies, at a constant amortized cost.
        if (int.IsPow2(Count) && !Subscriptions.ContainsKey(id)) ClearExpired();
        Subscriptions[id] = new Subscription(observer, Now);
    }

    /// <summary>Removes a subscription if it exists.</summary>
    public void Unsubscribe(TIdentity id) => Subscriptions.Remove(id);

    /// <summary>Removes all subscriptions.</summary>
    public void Clear() => Subscriptions.Clear();

    /// <summary>Removes the subscriptions that have expired or whose observer is gone. Every notification does this first.</summary>
    public void ClearExpired()
    {
        var now = Now;
        foreach (var (id, (observer, renewed)) in Subscriptions)
        {
            var hasEnded = now - renewed > ExpirationDuration || observer.IsGone();
            if (hasEnded && Subscriptions.Remove(id) && _log is not null) LogRemoved(_log, Count);
        }
    }

    /// <summary>Calls each observer that matches a predicate. The calls are sent if the turn succeeds.</summary>
    public void Notify(Action<TObserver> notification, Func<TObserver, bool>? predicate = null)
    {
        foreach (var observer in Select(predicate)) notification(observer);
    }

    /// <summary>Calls each observer that matches a predicate. The calls are sent if the turn succeeds, so the task does not wait for them.</summary>
    public async Task Notify(Func<TObserver, Task> notification, Func<TObserver, bool>? predicate = null)
    {
        foreach (var observer in Select(predicate)) await notification(observer);
    }

    TObserver[] Select(Func<TObserver, bool>? predicate)
    {
        ClearExpired();
        return [.. Subscriptions.Values.Select(subscription => subscription.Observer).Where(predicate ?? (_ => true))];
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "Removed a subscription that has expired or whose observer is gone; {Count} remain")]
    static partial void LogRemoved(ILogger log, int count);

    internal sealed record Subscription(TObserver Observer, DateTimeOffset Renewed);
}

/// <summary>An <see cref="ObserverManager{TIdentity, TObserver}"/> in which each observer is the key of its own subscription.</summary>
/// <typeparam name="TObserver">The observer interface.</typeparam>
public sealed class ObserverManager<TObserver> : ObserverManager<TObserver, TObserver> where TObserver : IGrainObserver
{
    /// <summary>Creates a manager whose subscriptions do not need to be renewed.</summary>
    public ObserverManager()
    {
    }

    /// <summary>Creates a manager whose subscriptions expire unless they are renewed.</summary>
    public ObserverManager(TimeSpan expiration, ILogger? log = null) : base(expiration, log)
    {
    }

    /// <summary>Adds or renews the subscription of an observer.</summary>
    public void Subscribe(TObserver observer) => Subscribe(observer, observer);
}
