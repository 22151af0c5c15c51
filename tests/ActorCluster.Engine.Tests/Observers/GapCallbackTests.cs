using ActorCluster.Calls.Observers;
using ActorCluster.Testing.Observers;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Engine.Tests.Observers;

/// <summary>Which callbacks run after a gap, if one observer has several subscriptions.</summary>
public sealed class GapCallbackTests
{
    readonly Queue<Action> _scheduled = new();
    readonly BulletinReader _reader = new();
    readonly List<string> _joined = [];
    readonly ObserverRegistry _registry;

    public GapCallbackTests() => _registry = new(NullLoggerFactory.Instance, TimeProvider.System) { Schedule = _scheduled.Enqueue };

    [Fact]
    public async Task Each_room_is_joined_again_once_after_every_gap()
    {
        var reference = Add(null);
        await JoinAsync("a");
        Add(() => throw new InvalidOperationException("This room is closed."));
        await JoinAsync("b");
        for (var gap = 0; gap < 3; gap++) Assert.Equal(["a", "b"], JoinedAfterGap());

        _registry.Remove(reference.Id.Number);
        Assert.Empty(JoinedAfterGap());

        Task JoinAsync(string room)
        {
            _joined.Add(room);
            Assert.Same(reference, Add(() => JoinAsync(room)));
            return Task.CompletedTask;
        }
    }

    [Fact]
    public void A_renewal_with_an_equal_delegate_adds_nothing()
    {
        Add(JoinLobbyAsync);
        Add(JoinLobbyAsync);
        Assert.Equal(["lobby"], JoinedAfterGap());
    }

    [Fact]
    public void The_number_of_callbacks_is_limited()
    {
        var error = Assert.Throws<InvalidOperationException>(() =>
        {
            foreach (var number in Enumerable.Range(0, ObserverLimits.GapCallbacks + 1)) Add(() => Task.FromResult(number));
        });
        Assert.Contains("pass the same delegate", error.Message, StringComparison.Ordinal);
    }

    ObserverReference Add(Func<Task>? onGap) => _registry.Add(typeof(IBulletinReader), _reader, null!, onGap);

    Task JoinLobbyAsync()
    {
        _joined.Add("lobby");
        return Task.CompletedTask;
    }

    List<string> JoinedAfterGap()
    {
        _joined.Clear();
        _registry.ReportGap();
        while (_scheduled.TryDequeue(out var run)) run();
        return _joined;
    }
}
