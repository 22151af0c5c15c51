using ActorCluster.Grains.Turns;

namespace ActorCluster.Simulation.Grains;

// Reading streams.
public sealed partial class GrainTest
{
    static readonly TimeSpan LongestStreamWait = TimeSpan.FromHours(1);

    DateTimeOffset? _streamWaitsSince;

    /// <summary>
    /// Starts code that makes any number of calls through its parameter, such as the consumer of a stream, and returns as soon as it waits. It
    /// continues while the test makes other calls or advances time.
    /// </summary>
    public GrainTestCall<T> Start<T>(Func<IGrainCaller, Task<T>> consumer) => Start(() => consumer(_node.Grains));

    /// <summary>A stream has no timeout, so a test that waits for an item that never comes would advance virtual time forever.</summary>
    partial void CountStreamWaits(object? message)
    {
        var now = Time.GetUtcNow();
        _streamWaitsSince = OpenStream.IsWait(message) ? _streamWaitsSince ?? now : null;
        if (now - _streamWaitsSince > LongestStreamWait)
            throw new InvalidOperationException(
                "A stream had no item for an hour of virtual time. If the test causes the item, read the stream in Start(grains => ...).");
    }
}
