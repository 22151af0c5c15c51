using System.Threading.Channels;
using ActorCluster.Grains;

namespace ActorCluster.Cluster.Tests.Typed;

public interface IPipe<T> : IGrain
{
    [OneWay]
    ValueTask Write(T item, int delayMs = 0);

    IAsyncEnumerable<T> Read(string reader);

    [ReadOnly]
    IAsyncEnumerable<T> Repeat(T item, int count);

    Task<int> Count();
}

public sealed class PipeGrain<T> : InMemoryGrain, IPipe<T>
{
    readonly Channel<T> _items = Channel.CreateUnbounded<T>();

    public async ValueTask Write(T item, int delayMs)
    {
        await Task.Delay(delayMs);
        await _items.Writer.WriteAsync(item);
    }

    public IAsyncEnumerable<T> Read(string reader) => _items.Reader.ReadAllAsync();

    public IAsyncEnumerable<T> Repeat(T item, int count) => AsyncEnumerable.Repeat(item, count);

    [ReadOnly]
    public Task<int> Count() => Task.FromResult(_items.Reader.Count);
}
