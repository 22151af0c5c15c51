using ActorCluster.Grains;
using ActorCluster.Simulation.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.Copies;

/// <summary>The threads that a handler waits for can use everything that it reaches through its grain.</summary>
public sealed class ParallelCodeTests : WorkshopTest
{
    const int Threads = 4;
    const int Rounds = 200;

    [Fact]
    public void Threads_that_load_the_state_at_the_same_time_get_one_copy()
    {
        using var test = GrainTest.Of<MeetingGrain>();
        test.Call<Empty>(new Empty());
        Assert.Equal([1, 1, 1, 1], test.State<Meeting>().Counts);
    }

    [Fact]
    public void Threads_can_change_collections_send_and_set_reminders() => InWorkshop(async () =>
    {
        await Call(me => Enumerable.Range(0, Threads * Rounds).ToList().ForEach(i => me.Jobs[i] = new Job()));
        await Call(me => RunThreads(thread =>
        {
            for (var i = thread * Rounds; i < (thread + 1) * Rounds; i++)
            {
                me.Jobs[i].IsDone = true;
                me.Queue.Enqueue(i);
                me.SendCount();
                if (i % 20 == 0) me.RemindLater($"r{i}");
            }
        }));
        await Delay(20_000);
        await Read(me =>
        {
            Assert.Equal(Threads * Rounds, me.Jobs.Values.Count(job => job.IsDone));
            Assert.Equal(Enumerable.Range(0, Threads * Rounds), me.Queue.Order());
            Assert.Equal((Threads * Rounds, Threads * Rounds / 20), (me.State.Messages, me.Reminders.Count));
        });
    });

    [Fact]
    public void Threads_take_each_item_of_a_queue_once_while_others_enumerate() => InWorkshop(async () =>
    {
        await Call(me => Enumerable.Range(0, Threads * Rounds).ToList().ForEach(i =>
        {
            me.Queue.Enqueue(i);
            me.Jobs[i] = new Job();
        }));
        await Call(me => RunThreads(thread =>
        {
            foreach (var (key, job) in me.Jobs)
            {
                if (key % Threads == thread) job.Pay();
                if (me.Queue.TryDequeue(out var item)) me.State.Counts[thread] += item;
            }
        }));
        await Read(me =>
        {
            Assert.Equal(Enumerable.Range(0, Threads * Rounds).Sum(), me.State.Counts.Sum());
            Assert.All(me.Jobs.Values, job => Assert.True(job.IsPaid()));
        });
    });

    [Fact]
    public void Threads_can_raise_events()
    {
        using var test = GrainTest.Of<RaisingGrain>();
        test.Call<Empty>(new Empty());
        Assert.Equal(Threads * Rounds, test.State<Workshop>().Messages);
    }

    /// <summary>Joins the threads, so that the simulation stays deterministic.</summary>
    static void RunThreads(Action<int> body)
    {
        using var start = new Barrier(Threads);
        var tasks = Enumerable.Range(0, Threads).Select(thread => Task.Factory.StartNew(
            () =>
            {
                start.SignalAndWait();
                body(thread);
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default));
        Task.WaitAll([.. tasks]);
    }

    /// <summary>Its constructor makes the threads of a handler meet while they load it.</summary>
    public sealed class Meeting
    {
        public static readonly ThreadLocal<Barrier?> Place = new();

        public Meeting() => Place.Value?.SignalAndWait();

        public int[] Counts { get; } = new int[Threads];
    }

    sealed class MeetingGrain : Grain<Meeting>
    {
        public MeetingGrain() => On<Empty>(_ =>
        {
            using var place = new Barrier(Threads);
            RunThreads(thread =>
            {
                Meeting.Place.Value = place;
                State.Counts[thread]++;
            });
        });
    }

    sealed class RaisingGrain : EventSourcedGrain<Workshop, string>
    {
        public RaisingGrain() => On<Empty>(_ => RunThreads(_ => Enumerable.Range(0, Rounds).ToList().ForEach(_ => Raise("counted"))));

        protected override Workshop Apply(Workshop state, string raised)
        {
            state.Messages++;
            return state;
        }
    }
}
