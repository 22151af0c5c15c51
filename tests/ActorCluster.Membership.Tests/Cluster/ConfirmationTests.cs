using System.Collections.Concurrent;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership.Tests;

/// <summary>A change of tokens returns when its view is confirmed, so every node must act on that view by then.</summary>
public sealed class ConfirmationTests
{
    /// <summary>How long a slow subscriber gives the other nodes to confirm the view too early.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    [Fact]
    public async Task A_view_is_not_confirmed_while_a_member_still_publishes_it()
    {
        await using var fixture = new ClusterFixture(3);
        var (first, slow) = (await fixture.StartAsync(0, expect: 2), await fixture.StartAsync(1, expect: 2));
        await Task.WhenAll(first.UpAsync(), slow.UpAsync());
        var confirmed = new ConcurrentDictionary<ulong, TaskCompletionSource>();
        var early = new ConcurrentQueue<ulong>();
        var published = slow.Membership.Current.View;
        first.System.EventStream.Subscribe<Confirmed>(happened => ConfirmationOf(happened.View).TrySetResult());
        slow.Membership.Changed += snapshot =>
        {
            if (snapshot.View > published && ConfirmationOf(snapshot.View).Task.Wait(Pause)) early.Enqueue(snapshot.View);
            Volatile.Write(ref published, snapshot.View);
        };

        var third = await fixture.StartAsync(2, expect: 2);
        await third.UpAsync();
        await slow.TableAsync(table => table.Find(third.Membership.Uid) is { State: MemberState.Up });

        await UntilAsync(() => Volatile.Read(ref published) is var view && view == slow.Membership.Current.View
            && ConfirmationOf(view).Task.IsCompleted);
        Assert.Empty(early);

        TaskCompletionSource ConfirmationOf(ulong view) => confirmed.GetOrAdd(view, _ => new TaskCompletionSource());
    }
}
