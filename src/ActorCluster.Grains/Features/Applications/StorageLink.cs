using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>What a <see cref="StorageLink"/> needs from its application node. Any thread may call it.</summary>
interface IStorageLinkOwner
{
    /// <summary>Returns a heartbeat without its attachment's number.</summary>
    Heartbeat NewHeartbeat(bool attaches);

    /// <summary>Applies the response to a heartbeat, or to a request for the view.</summary>
    void Apply(string address, ApplicationReply reply, TimeSpan roundTrip);

    /// <summary>Is called when an attempt to attach has succeeded or failed, and when an attachment has ended.</summary>
    void Changed(StorageLink link);
}

/// <summary>Keeps an application node attached to one storage node, and attaches again after each loss. This class is thread-safe.</summary>
sealed class StorageLink(NodeContext node, Attachments attachments, IStorageLinkOwner owner, NodeUid uid, string name, string address)
{
    static readonly TimeSpan FirstRetryPause = TimeSpan.FromMilliseconds(100);

    readonly TaskCompletionSource _stopped = new();

    /// <summary>Completes when the request to attach has a response, or has taken too long for a stop to wait for it.</summary>
    volatile Task _attaching = Task.CompletedTask;
    volatile Attempt? _attached;
    volatile string? _problem;
    volatile string? _otherTimeouts;
    volatile bool _areEffectsHeld;

    public NodeUid Uid => uid;

    public string Name => name;

    public string Address => address;

    public bool IsAttached => _attached is not null;

    /// <summary>Gets why the last attempt or attachment has ended, or null while it is attached and during the first attempt.</summary>
    public string? Problem => _problem;

    /// <summary>Gets how the storage node's timeouts differed from this node's when it last attached, or null.</summary>
    public string? OtherTimeouts => _otherTimeouts;

    /// <summary>Gets the time that a heartbeat takes, or null until one of the current attachment has got a response.</summary>
    public long? RoundTripMs => _attached?.Beats.DurationMs(node.NowMs);

    public bool AreEffectsHeld => _areEffectsHeld;

    /// <summary>Sends a request of an application node. Without a response, the failure says whether the request was sent.</summary>
    public static async Task<ApplicationReply> AskAsync(NodeLinks links, string address, ApplicationRequest request, TimeSpan timeout)
    {
        // Heartbeats must not wait behind commits.
        var lane = request.Heartbeat is null ? LinkLane.Bulk : LinkLane.Urgent;
        var message = new LinkMessage { ApplicationRequest = request };
        var (outcome, response, why) = await links.AskAsync(address, message, timeout, CancellationToken.None, lane).ConfigureAwait(false);
        // A node serves these requests only once it has started.
        if (response?.Failure is { Code: ErrorCode.NotAMember })
            return new ApplicationReply { Failure = Failures.NotExecuted(ErrorCode.NotAMember, "it is still starting") };
        if (response is not null) return response.ApplicationReply ?? new ApplicationReply { Failure = response.Failure };
        return outcome == LinkOutcome.NotSent
            ? new ApplicationReply { Failure = Failures.NotExecuted(ErrorCode.NotAMember, why) }
            : new ApplicationReply { Failure = Failures.Unknown(ErrorCode.DeadlineExceeded, why) };
    }

    public async Task RunAsync()
    {
        var pause = FirstRetryPause;
        for (var number = 1UL; !_stopped.Task.IsCompleted && !node.Links.IsClosed; number++)
        {
            var attempt = new Attempt(number);
            _problem = await AttachAndWaitAsync(attempt).ConfigureAwait(false);
            owner.Changed(this);
            pause = attempt.HasAttached ? FirstRetryPause : TimeSpan.FromTicks(Math.Min(2 * pause.Ticks, ApplicationLimits.Heartbeat.Ticks));
            await _stopped.Task.WaitAsync(pause, node.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Sends a heartbeat if the node is attached, and ends the attachment unless it gets a response. Heartbeats may overlap.</summary>
    public async Task BeatAsync()
    {
        if (_attached is not { } attempt) return;
        var isMeasured = attempt.Beats.TryBegin(node.NowMs);
        var problem = await SendAsync(attempt, attaches: false, ApplicationLimits.Silence).ConfigureAwait(false);
        if (isMeasured) attempt.Beats.End(node.NowMs);
        if (problem is not null) attempt.Ended.TrySetResult(problem);
    }

    /// <summary>Sends the node's new stage. A storage node may have accepted an attachment whose response is still in flight.</summary>
    public async Task AnnounceAsync()
    {
        await _attaching.ConfigureAwait(false);
        await BeatAsync().ConfigureAwait(false);
    }

    public void Stop() => _stopped.TrySetResult();

    /// <returns>Why the attempt has failed, or why its attachment has ended.</returns>
    async Task<string> AttachAndWaitAsync(Attempt attempt)
    {
        using var connection = new CancellationTokenSource();
        var (disconnected, why) = await node.Links.OpenReversedAsync(address, Proto.Log.GetLoggerFactory(), connection.Token).ConfigureAwait(false);
        if (disconnected is null) return why;

        // The first activations can overtake the response, and belong to this attachment.
        var attachment = attachments.Open(uid, name, address);
        try
        {
            if (_stopped.Task.IsCompleted) return "this node has stopped using it";
            if (await AttachAsync(attempt).ConfigureAwait(false) is { } problem) return problem;
            owner.Changed(this);
            var first = await Task.WhenAny(attempt.Ended.Task, disconnected, _stopped.Task).ConfigureAwait(false);
            return first == attempt.Ended.Task ? await attempt.Ended.Task.ConfigureAwait(false) : "the connection has ended";
        }
        finally
        {
            _attached = null;
            attachments.Close(attachment);
#pragma warning disable CA1849 // CancelAsync would continue on the thread pool, which a simulation does not have.
            connection.Cancel();
#pragma warning restore CA1849
        }
    }

    async Task<string?> AttachAsync(Attempt attempt)
    {
        // This precedes the heartbeat, so a new stage is either in the heartbeat or announced after its response.
        var responded = new TaskCompletionSource();
        _attaching = WaitBrieflyAsync(responded.Task);
        var problem = await SendAsync(attempt, attaches: true, ApplicationLimits.AttachTimeout).ConfigureAwait(false);
        attempt.HasAttached = problem is null;
        if (attempt.HasAttached) (_attached, _problem) = (attempt, null);
        responded.SetResult();
        return problem;
    }

    async Task WaitBrieflyAsync(Task task) =>
        await task.WaitAsync(ApplicationLimits.Heartbeat, node.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    async Task<string?> SendAsync(Attempt attempt, bool attaches, TimeSpan timeout)
    {
        var heartbeat = owner.NewHeartbeat(attaches);
        heartbeat.Attachment = attempt.Number;
        var began = node.Time.GetTimestamp();
        var reply = await AskAsync(node.Links, address, new ApplicationRequest { Heartbeat = heartbeat }, timeout).ConfigureAwait(false);

        // A firewall may have dropped the connections silently. The next attempt would then wait in vain on the same one.
        if (reply.Failure is { Code: ErrorCode.DeadlineExceeded } && !attempt.Ended.Task.IsCompleted) node.Links.Reconnect(address);
        if (reply.Failure is { } failure) return failure.Message;
        _areEffectsHeld = reply.EffectsHeld;
        if (reply.Timeouts is { } timeouts) _otherTimeouts = SharedTimeouts.Compare(node.Options, timeouts, name);
        owner.Apply(address, reply, node.Time.GetElapsedTime(began));
        return null;
    }

    sealed class Attempt(ulong number)
    {
        public ulong Number => number;

        public LatencyProbe Beats { get; } = new();

        public bool HasAttached { get; set; }

        public TaskCompletionSource<string> Ended { get; } = new();
    }
}
