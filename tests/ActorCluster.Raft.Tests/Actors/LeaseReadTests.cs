using ActorCluster.Raft.Actors;
using Google.Protobuf;

namespace ActorCluster.Raft.Tests.Actors;

public sealed class LeaseReadTests
{
    [Fact]
    public async Task A_leader_lends_its_state_machine_only_until_another_one_can_be_elected()
    {
        await using var cluster = await TestCluster.StartAsync(3, new RaftOptions { LeaseReads = true });
        var (leader, deadline) = (await cluster.LeaderAsync(), TestCluster.Soon());
        while (!Lends(leader))
        {
            deadline.ThrowIfCancellationRequested();
            leader = await cluster.LeaderAsync();
            await leader.ReadAsync();
        }

        cluster.Hide(leader);
        cluster.Silence(leader);
        await cluster.LeaderAsync(except: leader);
        Assert.False(Lends(leader));
    }

    [Fact]
    public async Task A_read_under_the_lease_sees_every_acknowledged_write_and_no_concurrent_one()
    {
        var machine = new WordList();
        await using var cluster = await TestCluster.StartAsync(1, new RaftOptions { LeaseReads = true }, _ => machine);
        var replica = (await cluster.LeaderAsync()).Replica;
        for (var written = 0; written < 50; written++)
        {
            Task write = Task.CompletedTask;
            await Wait.UntilAsync(TryRead, () => "The lease was never available.");
            await write;

            bool TryRead()
            {
                using var lease = TryBeginRead(replica);
                if (lease is null) return false;
                write = replica.ReplicateAsync(ByteString.CopyFromUtf8($"{written}"), TestCluster.Soon());
                Assert.False(SpinWait.SpinUntil(() => machine.Words.Count != written, millisecondsTimeout: 5));
                return true;
            }
        }
    }

    [Fact]
    public async Task A_leader_with_followers_and_without_lease_reads_lends_nothing()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await cluster.WriteAsync("word");
        Assert.False(Lends(await cluster.LeaderAsync()));
    }

    static IDisposable? TryBeginRead(IReplicaGroup replica) => replica.TryBeginRead(new PendingRead<bool>(static _ => true));

    static bool Lends(TestCluster.TestNode node)
    {
        using var lease = TryBeginRead(node.Replica);
        return lease is not null;
    }
}
