namespace ActorCluster.Raft.Tests.Moves;

/// <summary>
/// Tests that a partition's replicas follow the cluster's membership, by running the placement and the partition's cores together. In the random
/// schedules, members join, leave, are wiped, fail permanently, are removed and return, in addition to crashes and network faults.
/// </summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class ReplicaMovesTests
{
    static readonly int Seeds = Sweep.Seeds(usual: 40, large: 1_000);

    /// <summary>
    /// Fault E1: if a group never loses more than a minority of its current or target voters, then after the faults end it elects a leader, commits,
    /// reaches the desired set of replicas, and has every acknowledged command.
    /// </summary>
    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 3)]
    [InlineData(3, 3)]
    [InlineData(4, 3)]
    [InlineData(3, 1)]
    [InlineData(5, 5)]
    public void A_group_follows_membership_changes_without_losing_its_quorum_or_a_command(int founders, int factor)
    {
        var (acknowledged, moves, losses, forgotten, stale) = (0, 0ul, 0, 0, 0);
        for (ulong seed = 1; seed <= (ulong)Seeds; seed++)
        {
            var world = new MovingWorld(founders, factor, seed);
            try
            {
                world.Go();
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                throw new InvalidOperationException($"founders={founders} factor={factor} seed={seed}: {e.Message}\n{world.Story}", e);
            }

            acknowledged += world.Acknowledged;
            moves += world.Moves;
            losses += world.Losses;
            forgotten += world.Forgotten;
            stale += world.StaleReports;
        }

        // A run in which nothing happens proves nothing.
        Assert.True(acknowledged > Seeds, $"only {acknowledged} commands were acknowledged");
        Assert.True(moves > (ulong)(factor == 1 ? Seeds / 4 : Seeds), $"only {moves} changes of the replicas");
        Assert.True(losses > (factor == 1 ? Seeds / 10 : Seeds / 4), $"only {losses} nodes were lost permanently");
        Assert.True(forgotten > Seeds / 10, $"only {forgotten} replicas were forgotten");
        Assert.True(stale > Seeds / 50, $"only {stale} reports came too late");
    }
}
