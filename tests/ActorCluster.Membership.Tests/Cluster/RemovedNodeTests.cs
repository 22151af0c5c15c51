using ActorCluster.Membership.Actors;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Membership.Tests;

/// <summary>Members keep contacting a node that they have removed, even if it is neither a seed nor a founder.</summary>
public class RemovedNodeTests
{
    [Fact]
    public async Task ARemovedNodeWithAnEmptyDirectoryAndItselfAsItsSeed_JoinsAgain()
    {
        await using var fixture = new ClusterFixture(2);
        var first = await fixture.StartAsync(0, expect: 1);
        var second = await fixture.StartAsync(1, expect: 1, seeds: [first.Address]);
        await second.UpAsync();
        var uid = second.Membership.Uid;
        await second.KillAsync();
        var removal = new CoordinatorCommand { ClusterId = first.Membership.ClusterId, Remove = new() { Uid = uid.Value, Incarnation = 1 } };
        await first.Membership.Coordinator!.ReplicateAsync(removal.ToByteString(), Soon);
        await first.TableAsync(table => table.Find(uid) is { State: MemberState.Removed });
        fixture.Wipe(1);

        var empty = await fixture.StartAsync(1, expect: 1, new MembershipOptions { Name = "", Forming = new(LookMs: 30_000) }, listens: true);
        await empty.UpAsync();
        Assert.Equal(first.Membership.ClusterId, empty.Membership.ClusterId);
    }
}
