using ActorCluster.Admin;
using ActorCluster.Keyspace;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using Proto;

namespace ActorCluster.Cluster.Tests;

/// <summary>Actors that Proto.Actor restarts after an error continue as before and leak nothing.</summary>
public sealed class RestartedActorsTests : IAsyncDisposable
{
    static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);

    readonly ActorSystem _system = new();

    public async ValueTask DisposeAsync() => await _system.ShutdownAsync();

    [Fact]
    public async Task The_admin_actor_keeps_its_subscribers_and_builds_no_picture_for_events()
    {
        var pictures = 0;
        var picture = new ClusterPicture("n1", Formed: false, [], MembershipSnapshot.Empty(new NodeUid(1)), Map: null, [], _ => default);
        var subscribers = new Dictionary<PID, bool>();
        var admin = _system.Root.Spawn(Breakable(() => new AdminActor("n1", () =>
        {
            pictures++;
            return picture;
        }, subscribers, null!, null!, null!, null!, static _ => { }, TimeProvider.System)));
        var heard = new TaskCompletionSource<Protocol.Admin.MembershipEvent>(TaskCreationOptions.RunContinuationsAsynchronously);
        var subscribed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _system.Root.Spawn(Props.FromFunc(context =>
        {
            if (context.Message is Started) context.Request(admin, new Subscribe { AllEvents = true });
            if (context.Message is Subscribed) subscribed.TrySetResult();
            if (context.Message is Protocol.Admin.MembershipEvent happened) heard.TrySetResult(happened);
            return Task.CompletedTask;
        }));
        await subscribed.Task.WaitAsync(Soon);
        Assert.Equal(1, pictures);

        _system.Root.Send(admin, new Break());
        await _system.Root.RequestAsync<Members>(admin, new GetMembers(), Soon); // it runs again
        _system.EventStream.Publish(new LogGoesOn());

        Assert.Equal(("LogGoesOn", "n1"), ((await heard.Task.WaitAsync(Soon)).Event, heard.Task.Result.SeenBy));
        Assert.Equal(2, pictures);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Periodic_checks_leak_no_timers(bool isScout)
    {
        var time = new CountedTimers();
        var state = new KeyspaceState(new NodeUid(1));
        var actor = _system.Root.Spawn(Breakable(() => isScout
            ? new LeaderDiscoveryActor(state, time)
            : new PlacementActor(new(() => MembershipSnapshot.Empty(new NodeUid(1)), () => false, (_, _) => Task.CompletedTask, new(), Soon, time))));
        for (var i = 0; i < 3; i++)
        {
            _system.Root.Send(actor, new Break());
            await _system.Root.RequestAsync<Ping>(actor, new Ping(), Soon);
            Assert.Equal(1, time.Running);
        }

        await _system.Root.StopAsync(actor);
        Assert.Equal(0, time.Running);
    }

    /// <summary>Throws when it is sent a <see cref="Break"/>, as a fault in a handler would.</summary>
    static Props Breakable(Producer actor) => Props.FromProducer(actor).WithReceiverMiddleware(next => (context, envelope) =>
    {
        if (envelope.Message is Break) throw new InvalidOperationException("broken by a test");
        if (envelope.Message is not Ping ping) return next(context, envelope);
        context.System.Root.Send(envelope.Sender!, ping);
        return Task.CompletedTask;
    });

    sealed record Break;

    sealed record Ping;

    /// <summary>The system's clock, with a count of the timers that run.</summary>
    sealed class CountedTimers : TimeProvider
    {
        int _running;

        public int Running => Volatile.Read(ref _running);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Interlocked.Increment(ref _running);
            return new Counted(this, base.CreateTimer(callback, state, dueTime, period));
        }

        sealed class Counted(CountedTimers all, ITimer timer) : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(dueTime, period);

            public void Dispose()
            {
                Interlocked.Decrement(ref all._running);
                timer.Dispose();
            }

            public ValueTask DisposeAsync()
            {
                Dispose();
                return ValueTask.CompletedTask;
            }
        }
    }
}
