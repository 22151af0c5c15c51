using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Hosting;
using ActorCluster.Protocol.Admin;
using Proto;

namespace ActorCluster.Cluster.Tests;

/// <summary>Tests quarantines through the APIs that an operator uses.</summary>
public class QuarantineAdminTests
{
    [Fact]
    public async Task Node_of_another_cluster_is_listed_pushed_as_an_event_refused_as_a_target_and_lifted()
    {
        // The other cluster quarantines this node too. Keep that short, so that the two meet again.
        await using var other = await new ClusterBuilder().Options(options => options.Quarantine = TimeSpan.FromSeconds(1)).StartAsync();
        var stranger = other.Nodes[0].System.Address;
        string[] more = [];
        await using var own = await new ClusterBuilder().Options(options => options.Seeds = [.. options.Seeds, .. more]).StartAsync();
        await own.Nodes[0].StopAsync();
        more = [stranger]; // a node that belongs to a cluster meets one of another
        var node = await own.StartNodeAsync(0);
        await node.Joined.WaitAsync(Soon);
        var admin = PID.FromAddress(node.System.Address, "admin");

        var refuses = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var told = new TaskCompletionSource<MembershipEvent>(TaskCreationOptions.RunContinuationsAsynchronously);
        var subscribed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        node.System.Root.Spawn(Props.FromFunc(context =>
        {
            switch (context.Message)
            {
                case Started: context.Request(admin, new Subscribe { AllEvents = true }); break;
                case Subscribed: subscribed.TrySetResult(); break;
                case MembershipEvent { Event: "NodeQuarantined" } happened: told.TrySetResult(happened); break;
            }

            return Task.CompletedTask;
        }));
        await subscribed.Task.WaitAsync(Soon);
        node.System.EventStream.Subscribe<IdentityEvent>(e =>
        {
            if (e.Kind == IdentityEventKind.Quarantined) refuses.TrySetResult();
        });

        // The quarantine may have begun before the subscription. After it is lifted, the node is detected again.
        await node.System.Root.RequestAsync<QuarantineLifted>(admin, new LiftQuarantine { Address = stranger }, Soon);
        var fields = (await told.Task.WaitAsync(Soon)).Fields;
        Assert.Equal(stranger, fields["Address"]);
        Assert.Contains(other.Nodes[0].Membership.ClusterId, fields["Reason"], StringComparison.Ordinal);

        await refuses.Task.WaitAsync(Soon);

        // Both events may belong to the quarantine that has just been lifted.
        var lookup = (ReplicatedIdentityLookup)node.Cluster.IdentityLookup;
        var resolved = await UntilAsync(
            () => Task.FromResult(lookup.ResolvePid($"{stranger}/anybody")), found => found.Status == ResolveStatus.Quarantined);
        Assert.Contains(other.Nodes[0].Membership.ClusterId, resolved.Reason, StringComparison.Ordinal);

        var list = await UntilAsync(() => node.System.Root.RequestAsync<Quarantine>(admin, new GetQuarantine(), Soon), all => all.Nodes.Count > 0);
        var listed = Assert.Single(list.Nodes);
        Assert.Equal(stranger, listed.Address);
        Assert.InRange(listed.RemainingMs, 1UL, 30_000UL);
        Assert.True((await node.System.Root.RequestAsync<QuarantineLifted>(admin, new LiftQuarantine { Address = stranger }, Soon)).WasThere);
    }
}
