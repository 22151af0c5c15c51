using ActorCluster.Grains.Execution;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Holds the calls that callers have sent directly to the guests of one leader, until that leader has confirmed their activations. One request
/// confirms all calls that arrived before it. The links that hold those calls bound their bytes. This class is thread-safe.
/// </summary>
sealed class DirectCallQueue(ActorSystem system, NodeContext node, Attachment leader)
{
    /// <summary>How long a confirmation covers the later calls of a grain that skips the quorum check.</summary>
    const long UncheckedMs = 250;

    const int MaxBatch = 512;

    /// <summary>The timeout is shorter than that of a caller's attempt, so that the caller learns that its call has not run.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(750);

    readonly Queue<(DirectGuest Guest, CallAttempt Attempt)> _waiting = new();
    bool _isConfirming;

    public void Add(DirectGuest guest, CallAttempt attempt)
    {
        lock (_waiting)
        {
            // No call may overtake one that waits.
            if (attempt.Calls is { ConfirmsFirst: false } && guest.Waiting == 0 && node.NowMs - guest.ConfirmedMs < UncheckedMs)
            {
                Deliver(guest, attempt, version: null);
                return;
            }

            guest.Waiting++;
            _waiting.Enqueue((guest, attempt));
            if (_isConfirming) return;
            _isConfirming = true;
        }

        _ = ConfirmAsync();
    }

    async Task ConfirmAsync()
    {
        while (NextRequest() is { } request)
        {
            var beganMs = node.NowMs;
            var response = await leader.AskAsync(new PlacedGrain { Confirm = request }, Timeout).ConfigureAwait(false);
            var reply = response.Message?.PlacedReply is { Failure: null } placed ? placed : null;
            var code = reply is null ? ErrorCode.NoQuorum : ErrorCode.StaleEpoch;
            foreach (var attempt in Release(reply, beganMs))
            {
                var message = $"the leader at {leader.Address} has not confirmed {attempt.Request.Kind}/{attempt.Request.Identity}";
                attempt.Receive(CallResponse.Of(Failures.NotExecuted(code, message)));
            }
        }
    }

    ConfirmGuests? NextRequest()
    {
        lock (_waiting)
        {
            _isConfirming = _waiting.Count > 0;
            return _isConfirming ? new ConfirmGuests { Ids = { _waiting.Take(MaxBatch).Select(call => call.Guest.Leader.Id) } } : null;
        }
    }

    /// <summary>Delivers the calls that a reply confirms, and returns the others. Without a reply, no call waits for another timeout.</summary>
    List<CallAttempt> Release(PlacedReply? reply, long beganMs)
    {
        List<CallAttempt> unconfirmed = [];
        lock (_waiting)
        {
            var count = reply?.AreCurrent.Count ?? _waiting.Count;
            for (var i = 0; i < count; i++)
            {
                var (guest, attempt) = _waiting.Dequeue();
                guest.Waiting--;
                var isCurrent = reply?.AreCurrent[i] == true;
                guest.ConfirmedMs = isCurrent ? beganMs : null;
                if (isCurrent) Deliver(guest, attempt, reply!.Versions[i]);
                else unconfirmed.Add(attempt);
            }
        }

        return unconfirmed;
    }

    void Deliver(DirectGuest guest, CallAttempt attempt, ulong? version) =>
        system.Root.Send(guest.Pid, new ForwardedCall(attempt.Call, attempt) { AdoptedId = guest.AdoptedId, ConfirmedVersion = version });
}
