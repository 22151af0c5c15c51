using ActorCluster.Client;
using ActorCluster.Client.Routing;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using Microsoft.Extensions.Logging.Abstractions;
using Proto;

namespace ActorCluster.Cluster.Tests;

/// <summary>An administrative request that was executed is never reported as <c>NotExecuted</c>.</summary>
public sealed class LostAdminResponseTests : IAsyncLifetime
{
    InProcessCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await new ClusterBuilder().Partitions(1).StartAsync();

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_split_whose_response_is_lost_is_not_sent_again()
    {
        var sent = 0;
        var admin = AdminThatLoses(message => message is ChangePartition && ++sent == 1);

        var error = await Assert.ThrowsAnyAsync<ClusterRequestException>(() => admin.ChangePartitionAsync(new ChangePartition(), Soon));

        Assert.Equal((OutcomeKind.Unknown, 1), (error.Outcome, sent));
        await _cluster.Nodes[0].KnowsAsync(members => members.Partitions!.Partitions.Count == 2);
    }

    [Fact]
    public async Task A_split_that_arrives_twice_is_executed_once()
    {
        var node = _cluster.Nodes[0];
        List<ChangePartition> sent = [];
        var admin = AdminThatLoses(message =>
        {
            if (message is ChangePartition change) sent.Add(change);
            return false;
        });

        var first = await admin.ChangePartitionAsync(new ChangePartition(), Soon);
        Assert.Equal(first, await admin.ChangePartitionAsync(sent[0], Soon));
        await node.KnowsAsync(members => members.Partitions!.Partitions is [{ CarriedBy: 0 }, { CarriedBy: 0, Holders: [] }]);
        Assert.Equal(first, await admin.ChangePartitionAsync(sent[0], Soon));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_rejection_that_follows_a_lost_response_has_an_unknown_outcome(bool isOfApplication)
    {
        var sent = 0;
        var admin = AdminThatLoses(_ => ++sent == 1);

        var error = await Assert.ThrowsAnyAsync<ClusterRequestException>(
            () => isOfApplication ? admin.RemoveApplicationAsync("shop", Soon) : admin.RemoveAsync("n9", "test", Soon));

        Assert.Equal((OutcomeKind.Unknown, 2), (error.Outcome, sent));
    }

    [Theory]
    [InlineData(true, OutcomeKind.Unknown)]
    [InlineData(false, OutcomeKind.NotExecuted)]
    public async Task Only_a_change_has_an_unknown_outcome_at_its_deadline(bool isChange, OutcomeKind expected)
    {
        using var deadline = new CancellationTokenSource();
        var admin = AdminThatLoses(_ =>
        {
            deadline.Cancel();
            return true;
        });

        var error = await Assert.ThrowsAnyAsync<ClusterRequestException>(
            () => isChange ? admin.DrainAsync("n1", stay: true, deadline.Token) : admin.MembersAsync(deadline.Token));

        Assert.Equal(expected, error.Outcome);
    }

    AdminClient AdminThatLoses(Func<object, bool> losesResponse)
    {
        var root = new LosingRoot(_cluster.Nodes[0].System.Root, losesResponse);
        var nodes = new MemberDirectory(new SeedList([.. _cluster.Addresses], TimeProvider.System, NullLogger.Instance));
        return new AdminClient(root, new MemberCalls(root, nodes, WaitTimeout, TimeProvider.System), new() { RequestTimeout = WaitTimeout });
    }

    sealed class LosingRoot(IRootContext root, Func<object, bool> losesResponse) : RootContextDecorator(root)
    {
        public override async Task<T> RequestAsync<T>(PID target, object message, CancellationToken cancellationToken)
        {
            var response = await base.RequestAsync<T>(target, message, cancellationToken);
            return losesResponse(message) ? throw new Proto.UnknownOutcomeException(target, "the connection was lost") : response;
        }
    }
}
