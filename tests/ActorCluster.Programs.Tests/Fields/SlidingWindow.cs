using System.Collections.Immutable;

namespace Programs.Fields;

public interface ISensor : IGrain
{
    Task<int> Report(Reading reading, int window);
}

public sealed class Reading
{
    public int Value { get; set; }
}

public sealed class SensorState
{
    public Reading Latest { get; set; } = new();
}

public sealed class SensorGrain : Grain<SensorState>, ISensor
{
    ImmutableList<Reading>? _window;

    public Task<int> Report(Reading reading, int window)
    {
        _window ??= [.. Enumerable.Range(0, window).Select(_ => new Reading { Value = State.Latest.Value })];
        _window = _window.RemoveAt(0).Add(reading);
        State.Latest = reading;
        return Task.FromResult(reading.Value - _window[^2].Value);
    }
}

sealed class SlidingWindow : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        foreach (var n in run.CallNumbers) Assert.Equal(5, await run.Grain<ISensor>().Report(new() { Value = 5 * n }, 500 * run.Scale));
    }
}
