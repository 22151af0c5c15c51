using Orleans.Streams;

namespace Parity;

/// <summary>Gives the scenarios' grains the members whose names differ between the runtimes.</summary>
public abstract class StoredGrain : Grain<ScenarioState>
{
    protected string Identity => this.GetPrimaryKeyString();

    protected IGrainFactory Grains => GrainFactory;

    protected Journal Journal => Journal.Of(Identity);

    public override Task OnActivateAsync(CancellationToken cancellationToken) => ActivateAsync();

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) => DeactivateAsync();

    protected virtual Task ActivateAsync() => Task.CompletedTask;

    protected virtual Task DeactivateAsync() => Task.CompletedTask;

    protected Task SaveAsync() => WriteStateAsync();

    protected Task SaveBeforeThrowAsync() => WriteStateAsync();

    protected Task DeleteAsync() => ClearStateAsync();

    protected IDisposable StartTimer(TimeSpan due, TimeSpan period, Func<Task> tick) => this.RegisterGrainTimer(tick, due, period);
}

public abstract class MemoryGrain : Grain;

public abstract class RemindedGrainBase : StoredGrain, IRemindable
{
    public abstract Task Tick(string name);

    public Task ReceiveReminder(string reminderName, TickStatus status) => Tick(reminderName);

    protected Task RemindAsync(string name, TimeSpan first, TimeSpan period) => this.RegisterOrUpdateReminder(name, first, period);

    protected async Task CancelAsync(string name) => await this.UnregisterReminder((await this.GetReminder(name))!);

    protected async Task<IEnumerable<string>> ListRemindersAsync() => (await this.GetReminders()).Select(reminder => reminder.ReminderName);
}

public abstract class FilteredGrainBase : StoredGrain, IIncomingGrainCallFilter
{
    public Task Invoke(IIncomingGrainCallContext context) => FilterAsync(context.MethodName, context.Invoke);

    protected abstract Task FilterAsync(string method, Func<Task> next);
}

public abstract class SubscriberGrainBase : StoredGrain
{
    /// <summary>A subscription outlives the activation, but its handler does not.</summary>
    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (State.Topic is { } topic)
            foreach (var handle in await StreamOf(topic).GetAllSubscriptionHandles()) await handle.ResumeAsync((news, _) => ReceiveAsync(news));
    }

    protected abstract Task ReceiveAsync(News news);

    protected Task SubscribeAsync(string topic) => StreamOf(topic).SubscribeAsync((news, _) => ReceiveAsync(news));

    protected async Task UnsubscribeAsync(string topic)
    {
        foreach (var handle in await StreamOf(topic).GetAllSubscriptionHandles()) await handle.UnsubscribeAsync();
    }

    protected Task PublishAsync(string topic, News news) => StreamOf(topic).OnNextAsync(news);

    IAsyncStream<News> StreamOf(string topic) => this.GetStreamProvider(Cluster.StreamProvider).GetStream<News>("news", topic);
}

/// <summary>Has no effect, because Orleans needs no attribute to pass an exception to the caller.</summary>
[AttributeUsage(AttributeTargets.Class)]
sealed class GrainExceptionAttribute : Attribute;
