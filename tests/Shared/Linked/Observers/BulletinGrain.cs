using System.Collections.Concurrent;
using ActorCluster.Grains;

namespace ActorCluster.Testing.Observers;

public interface IBulletinReader : IGrainObserver
{
    Task Posted(int number, string text);
}

public interface IBulletin : IGrain
{
    Task Watch(IBulletinReader reader);

    Task Watch(IBulletinReader[] readers);

    Task Leave(IBulletinReader reader);

    /// <summary>Notifies the readers of the next number, and then throws if the text is "throw".</summary>
    Task<int> Post(string text = "");

    /// <summary>Notifies the readers without changing the state.</summary>
    Task Flash(int number, int length = 0, int times = 1);

    /// <summary>Removes the readers that are gone, and counts the others.</summary>
    Task<int> Readers();

    [ReadOnly]
    Task Peek();
}

public sealed class BulletinState
{
    public int Last { get; set; }

    public ObserverManager<IBulletinReader> Readers { get; set; } = new();
}

public sealed class BulletinGrain : Grain<BulletinState>, IBulletin
{
    public Task Watch(IBulletinReader reader) => Watch([reader]);

    public Task Watch(IBulletinReader[] readers)
    {
        foreach (var reader in readers) State.Readers.Subscribe(reader);
        return Task.CompletedTask;
    }

    public Task Leave(IBulletinReader reader)
    {
        State.Readers.Unsubscribe(reader);
        return Task.CompletedTask;
    }

    // It does not await, so concurrent calls share a log entry.
    public Task<int> Post(string text)
    {
        var number = ++State.Last;
        State.Readers.Notify(reader => { _ = reader.Posted(number, text); });
        return Task.FromResult(text == "throw" ? throw new InvalidOperationException(text) : number);
    }

    public async Task Flash(int number, int length, int times)
    {
        for (var i = 0; i < times; i++) await State.Readers.Notify(reader => reader.Posted(number, new string('x', length)));
    }

    public Task<int> Readers()
    {
        State.Readers.ClearExpired();
        return Task.FromResult(State.Readers.Count);
    }

    public Task Peek() => Flash(0, 0, 1);
}

/// <summary>Records the numbers and the gaps that it receives.</summary>
public sealed class BulletinReader : IBulletinReader
{
    volatile int _gaps;

    public ConcurrentQueue<int> Numbers { get; } = new();

    public int Gaps => _gaps;

    /// <summary>Gets the task that each callback returns.</summary>
    public Task Result { get; init; } = Task.CompletedTask;

    public IBulletinReader On(IGrainCaller caller) => caller.CreateObjectReference<IBulletinReader>(this, () => Task.FromResult(++_gaps));

    public Task Posted(int number, string text)
    {
        Numbers.Enqueue(number);
        return Result;
    }
}
