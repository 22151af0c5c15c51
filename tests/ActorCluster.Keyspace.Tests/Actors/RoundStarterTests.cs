using ActorCluster.Keyspace.Batching;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace.Tests.Actors;

/// <summary>Tests when the rounds of a node's partitions start.</summary>
public sealed class RoundStarterTests
{
    readonly Queue<IThreadPoolWorkItem> _pool = new();
    readonly RoundStarter _starter;
    bool _isBusy;

    public RoundStarterTests() => _starter = new RoundStarter { IsBusy = () => _isBusy, QueueBehindOthers = _pool.Enqueue };

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, RoundStarter.MaxYields + 1)]
    public void Requests_that_arrive_together_share_a_round_after_a_bounded_wait(bool isBusy, int workItems)
    {
        Rounds[] partitions = [Loaded(), Loaded()];
        _isBusy = isBusy;
        for (var i = 0; i < 6; i++) partitions[i % 2].Add(i, term: 1);
        Assert.All(partitions, partition => Assert.Empty(partition.Sent));

        Assert.Equal(workItems, RunPool());
        Assert.Equal(["0 2 4", "1 3 5"], partitions.SelectMany(partition => partition.Sent));
    }

    [Fact]
    public void A_single_caller_soon_stops_waiting()
    {
        var partition = Loaded();
        var waits = Enumerable.Range(0, 20).Sum(request =>
        {
            partition.Add(request, term: 1);
            return RunPool();
        });
        Assert.Equal((20, Rounds.LoneRounds), (partition.Sent.Count, waits));
    }

    [Fact]
    public void A_new_term_takes_the_scheduled_requests_with_it()
    {
        var partition = Loaded();
        partition.Add(0, term: 1);
        partition.Add(1, term: 2);
        partition.Add(2, term: 2);
        RunPool();
        Assert.Equal(["0 1", "2"], partition.Sent);
    }

    int RunPool()
    {
        var count = 0;
        for (; _pool.TryDequeue(out var work); count++) work.Execute();
        return count;
    }

    /// <summary>Returns an idle queue whose last round had two requests.</summary>
    Rounds Loaded()
    {
        var partition = new Rounds(_starter);
        partition.Add(-1, term: 1);
        partition.Sent.Clear();
        return partition;
    }

    /// <summary>Ends each round immediately. Two requests arrive during the round of request -1.</summary>
    sealed class Rounds(RoundStarter starter) : RoundQueue<int>(starter)
    {
        public List<string> Sent { get; } = [];

        protected override Task Send(List<int> round)
        {
            for (var i = 0; i < 2 && round is [-1]; i++) Add(i, term: 1);
            return Task.CompletedTask;
        }

        protected override void Complete(List<int> round, Task ended) => Sent.Add(string.Join(' ', round));
    }
}
