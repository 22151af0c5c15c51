using ActorCluster.Membership;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Testing;

/// <summary>Waits for what a node knows of its cluster. Membership pushes its changes, so nothing is polled.</summary>
static class MembershipWaits
{
    /// <summary>Waits until a node sees a member in a state.</summary>
    public static Task SeesAsync(this ClusterNode observer, string name, MemberState state) =>
        observer.KnowsAsync(snapshot => snapshot.Members.Values.Any(m => m.Name == name && m.State == state));

    /// <summary>Waits until a condition on a node's view holds.</summary>
    public static async Task KnowsAsync(this ClusterNode observer, Func<MembershipSnapshot, bool> condition)
    {
        var seen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        observer.Membership.Changed += Check;
        Check(observer.Membership.Current);
        try
        {
            await seen.Task.WaitAsync(WaitTimeout);
        }
        catch (TimeoutException)
        {
            Assert.Fail($"{observer.Name} did not come to know what was expected of it:\n{Describe(observer)}");
        }

        observer.Membership.Changed -= Check;

        void Check(MembershipSnapshot snapshot)
        {
            if (condition(snapshot)) seen.TrySetResult();
        }
    }

    static string Describe(ClusterNode node)
    {
        var members = node.Membership.Current;
        var lines = members.Members.Values.Select(m => $"{m.Uid} {m.Name} {m.State}")
            .Concat(members.Partitions?.Partitions.Select(p => p.ToString()) ?? [])
            .Concat(node.Groups.Select(g =>
                $"{g.Id} {g.Status.Role} term {g.Status.Term} leader {g.Status.Leader} commit {g.Status.CommitIndex} voters "
                    + $"{string.Join(',', g.Status.Voters)}"));
        return string.Join('\n', lines);
    }
}
