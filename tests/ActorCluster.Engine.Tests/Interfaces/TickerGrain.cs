using System.Runtime.CompilerServices;
using System.Threading.Channels;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Interfaces;

public interface ITickerSource : IGrain
{
    IAsyncEnumerable<int> Watch(CancellationToken ct = default);
}

public interface ITicker : ITickerSource
{
    [ReadOnly]
    IAsyncEnumerable<string> Texts(int count, int length);

    IAsyncEnumerable<int> Range(int from, int to);

    IAsyncEnumerable<int> Draw(int count);

    IAsyncEnumerable<int> Relay(ITicker source, int count);

    IAsyncEnumerable<int> Misbehave(string how);

    Task Post(int value);

    Task Count(int pauses);

    Task<(int Produced, int Running)> Progress();
}

public sealed class Tally
{
    public int Value { get; set; }
}

public sealed class TickerState
{
    public Tally Drawn { get; set; } = new();

    public int Watchers { get; set; }
}

public class TickerGrain(TimeProvider time, List<string>? events = null) : Grain<TickerState>, ITicker
{
    readonly Channel<int> _posted = Channel.CreateUnbounded<int>();
    int _produced, _running;

    public async IAsyncEnumerable<int> Watch([EnumeratorCancellation] CancellationToken ct)
    {
        State.Watchers++;
        try
        {
            while (true) yield return await _posted.Reader.ReadAsync(ct);
        }
        finally
        {
            events?.Add($"canceled: {ct.IsCancellationRequested}");
            await Pause();
            State.Watchers--;
        }
    }

    public async IAsyncEnumerable<string> Texts(int count, int length)
    {
        _running++;
        try
        {
            for (var i = 0; i < count; i++, _produced++) yield return $"{i}".PadRight(length);
        }
        finally
        {
            _running--;
        }
    }

    public async IAsyncEnumerable<int> Range(int from, int to)
    {
        for (var i = from; i < to; i++)
        {
            yield return i;
            if (i % 3 == 0) await Pause();
        }
    }

    public async IAsyncEnumerable<int> Draw(int count)
    {
        for (var i = 0; i < count; i++)
        {
            yield return ++State.Drawn.Value;
            await Pause();
        }
    }

    public async IAsyncEnumerable<int> Relay(ITicker source, int count)
    {
        await foreach (var item in source.Range(0, count)) yield return item + State.Drawn.Value++;
    }

    public async IAsyncEnumerable<int> Misbehave(string how)
    {
        if (how == "throw") State.Drawn.Value = 7;
        var snapshot = how == "keep a snapshot" ? State.Drawn : null;
        yield return 1;
        snapshot?.Value += 1;
        if (how == "throw") throw new InvalidOperationException($"out of paper at {++State.Drawn.Value}");
        var list = GetList<Tally>("tallies");
        list.Add(new Tally());
        foreach (var _ in list.Where(_ => how == "keep an enumerator")) await Pause();
        var kept = how == "keep a value" ? list[0] : State.Drawn;
        for (var i = 0; i < 20; i++)
        {
            State.Watchers++;
            await Pause();
        }

        kept.Value++;
        await Pause();
        yield return list[0].Value;
    }

    public async Task Count(int pauses)
    {
        for (var state = State; pauses-- > 0; state.Watchers++) await Pause();
    }

    public Task Post(int value) => _posted.Writer.WriteAsync(value).AsTask();

    public Task<(int Produced, int Running)> Progress() => Task.FromResult((_produced, _running));

    Task Pause() => Task.Delay(TimeSpan.FromMilliseconds(50), time);
}

[Reentrant]
public sealed class ReentrantTickerGrain(TimeProvider time) : TickerGrain(time);
