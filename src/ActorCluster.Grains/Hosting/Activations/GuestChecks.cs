using ActorCluster.Grains.Execution;
using ActorCluster.Protocol;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Finds the guests that their leaders have dropped unnoticed, as happens while this node is paused. It runs in the host actor.
/// </summary>
/// <param name="context">The host's context.</param>
/// <param name="node">This node.</param>
/// <param name="kinds">The kinds of this node.</param>
/// <param name="guests">A live view of the guests.</param>
/// <param name="dropped">Receives the ID by which a leader knew a guest, and its failure.</param>
sealed class GuestChecks(IContext context, NodeContext node, GrainKinds kinds, IReadOnlyCollection<Guest> guests, Action<string, Failure> dropped)
{
    static readonly TimeSpan PlainInterval = TimeSpan.FromSeconds(2);

    bool _isWatchingPlain;

    /// <summary>Checks the grains that stay although they get no calls, such as those with timers.</summary>
    public void VerifyIdle()
    {
        var nowMs = node.NowMs;
        foreach (var guest in guests.Where(guest => guest.Gate is null))
        {
            var idleMs = kinds.OptionsOf(guest.Activation.Kind).IdleOr(node.Options.Idle).TotalMilliseconds;
            if (nowMs - guest.Activation.LastUsedMs >= idleMs && nowMs - guest.ConfirmedMs >= 2 * idleMs) Verify(guest, dropped);
        }
    }

    /// <summary>
    /// Checks the plain actors regularly, for as long as there are any. Callers send to them directly, so one that was replaced would execute
    /// requests that its successor then executes again.
    /// </summary>
    public void WatchPlain()
    {
        if (_isWatchingPlain) return;
        _isWatchingPlain = true;
        context.ReenterAfter(Task.Delay(PlainInterval, node.Time), VerifyPlain);
    }

    void VerifyPlain()
    {
        _isWatchingPlain = false;
        var plain = guests.Where(guest => guest is { Gate: not null, Leader: not null });

        // A leader drops all guests of a node or of a partition together, so one of them stands for the others.
        foreach (var peers in plain.GroupBy(guest => (guest.Leader!.Attachment, guest.Activation.Partition)))
        {
            WatchPlain();
            Verify(peers.MinBy(guest => guest.ConfirmedMs)!, (_, failure) =>
            {
                if (!IsDenial(failure)) return;
                foreach (var guest in peers) Verify(guest, DropIfDenied);
            });
        }
    }

    /// <summary>An actor that lost its memory because its leader was slow would be worse off than one that waits for the next check.</summary>
    static bool IsDenial(Failure failure) => failure.Code == ErrorCode.StaleEpoch;

    void DropIfDenied(string id, Failure failure)
    {
        if (IsDenial(failure)) dropped(id, failure);
    }

    void Verify(Guest guest, Action<string, Failure> failed)
    {
        if (guest.Leader is not { } leader) return;
        guest.ConfirmedMs = node.NowMs;
        var read = leader.Log.ReadVersionAsync(null, 0, node.Deadlines.After(node.Options.RequestTimeout));
        context.ReenterAfter(read.AsTask(), async done =>
        {
            if ((await done).Failure is { } failure) failed(leader.Id, failure);
        });
    }
}
