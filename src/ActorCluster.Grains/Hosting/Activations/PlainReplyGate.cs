using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Gates the replies of a plain virtual actor. After the handler has produced a reply, the reply waits until a majority confirms the leader that
/// lists the activation. The next activation begins only after that leader has dropped it or has been replaced. So if an identity has two
/// activations, only the newer one replies (guarantee G3), regardless of clock behavior and of how long a node was paused.
/// </summary>
/// <param name="activation">The activation.</param>
/// <param name="replica">The replica of its partition, which this node led when it began, or null if another leader has placed it here.</param>
/// <param name="node">This node.</param>
sealed class PlainReplyGate(Activation activation, PartitionReplica? replica, NodeContext node)
{
    static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(20);

    volatile Adopter? _adopter;
    volatile bool _isClosed;

    /// <summary>Gets a task that completes when the replies so far have been sent.</summary>
    public Task Sent { get; private set; } = Task.CompletedTask;

    /// <summary>Has a leader confirm the replies, including those that wait.</summary>
    /// <param name="leader">Its log.</param>
    /// <param name="dropped">Is called on any thread if that leader no longer lists the activation.</param>
    /// <param name="findLocal">Returns that leader's entry for the activation if the leader is this node and lists it, and otherwise null.</param>
    public void Adopt(IGrainLog leader, Action dropped, Func<LocalListing?> findLocal) => _adopter = new(leader, dropped, findLocal);

    /// <summary>Stops waiting for a later leader, because none will adopt the activation.</summary>
    public void Close() => _isClosed = true;

    /// <summary>The sender middleware for the actor's props. Messages to any target other than the current sender are sent immediately.</summary>
    public Sender Gate(Sender next) => (context, target, envelope) =>
        target.Equals(context.Sender) ? Sent = AnswerAsync(Sent, next, context, target, envelope) : next(context, target, envelope);

    async Task AnswerAsync(Task before, Sender next, ISenderContext context, PID target, MessageEnvelope envelope)
    {
        var (self, deadline) = (context.Self, node.Deadlines.After(node.Options.ActivationTimeout));
        bool isCurrent;
        while (true)
        {
            var adopter = _adopter;
            var listing = adopter is not null ? adopter.FindLocal() : replica is null ? null : new LocalListing(replica, activation.Epoch);

            // The confirmation may belong to a later term, before which another leader may have replaced the activation.
            isCurrent = listing is var (local, epoch)
                && await local.ReadSharedAsync(activation.Identity, static _ => true, continuesInline: true, deadline) is { Failure: null }
                && local.Leads(epoch.Generation, epoch.Term);
            if (!isCurrent && adopter is not null) isCurrent = await AskAsync(adopter, deadline);

            // The reply of a survivor waits for the next leader, because the caller's retry would change the same memory twice.
            if (isCurrent || !activation.Survives || _isClosed || deadline.IsCancellationRequested) break;
            await Task.Delay(RetryPause, node.Time, CancellationToken.None);
        }

        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // Keep replies in order; a failed one blocks no other.
        // On failure, respond as a stopped actor would, so that the caller looks up the next activation.
        await next(context, target, isCurrent ? envelope : new MessageEnvelope(new DeadLetterResponse { Target = self }, null));
    }

    static async ValueTask<bool> AskAsync(Adopter adopter, CancellationToken deadline)
    {
        var (_, denial) = await adopter.Leader.ReadVersionAsync(null, 0, deadline);
        if (denial?.Code == ErrorCode.StaleEpoch) adopter.Dropped();
        return denial is null;
    }

    sealed record Adopter(IGrainLog Leader, Action Dropped, Func<LocalListing?> FindLocal);
}
