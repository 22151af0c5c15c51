using ActorCluster.Calls.Observers;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>
/// Serves the application nodes of a storage node: it opens their attachments, and closes those whose connection or heartbeats have ended. Each
/// storage node decides that alone. It has no timer while there is no such node and nothing to forget. This class is thread-safe.
/// </summary>
sealed partial class ApplicationService(
    NodeContext node, KindHosts hosts, Attachments attachments, ObserverHub observers, HostLosses losses, RecordedBuilds builds) : IDisposable
{
    readonly Lock _gate = new();
    readonly ILogger _logger = Proto.Log.CreateLogger("ActorCluster.Applications");
    readonly Dictionary<string, AttachedNode> _nodes = new(StringComparer.Ordinal);
    BuildCatalog? _claimsCheckedIn;
    ITimer? _timer;
    long _loggedInterval = -1;
    bool _isStopped;

    public RecordedBuilds Builds => builds;

    /// <summary>Gets the warning about impaired application nodes.</summary>
    public NodeCondition Condition => new("application_impaired", _ => ImpairedHosts.Describe(hosts.Catalog.Applications));

    public void Serve()
    {
        node.Links.CheckResponse = CheckResponse;
        node.Links.Reversed.Ended += Disconnected;
        hosts.Changed += KeepTicking;
        node.Links.Handlers.Answer(LinkMessage.ContentOneofCase.ApplicationRequest, async (from, message) =>
            new LinkMessage { ApplicationReply = await ExecuteAsync(from, message.ApplicationRequest).ConfigureAwait(false) });
    }

    /// <summary>Drains the application nodes of a name, or cancels that. It returns no node if none has the name.</summary>
    public async Task<(Member? Node, Failure? Failure)> SetDrainedAsync(string name, bool isDrained, CancellationToken ct)
    {
        var named = hosts.Catalog.ApplicationNodes.Where(member => member.Name == name).ToList();
        var replies = await Task.WhenAll(named.Select(AskAsync)).ConfigureAwait(false);
        return (named.FirstOrDefault(), replies.Select(reply => reply.Failure).OfType<Failure>().FirstOrDefault());

        Task<DeploymentReply> AskAsync(Member member) =>
            hosts.AskAsync(member, new DeploymentRequest { SetDrained = isDrained }, ApplicationLimits.AttachTimeout, ct).AsTask();
    }

    public void Disconnected(string address)
    {
        lock (_gate)
        {
            if (_nodes.TryGetValue(address, out var attached)) Close(attached, "its connection has ended");
        }
    }

    public void Dispose()
    {
        hosts.Changed -= KeepTicking;
        lock (_gate)
        {
            _isStopped = true;
            _timer?.Dispose();
            foreach (var attached in _nodes.Values.ToArray())
            {
                attached.Attachment.IsStopping = true;
                Disconnect(attached, "this node is stopping");
            }
        }
    }

    static ApplicationReply Reject(ErrorCode code, string message) => new() { Failure = Failures.NotExecuted(code, message) };

    /// <summary>The sender of the request tries another node, so only the log shows the cause.</summary>
    string? CheckResponse(LinkMessage request, LinkMessage response)
    {
        if (ResponseRules.Check(request, response) is not { } problem) return null;
        var interval = node.NowMs / (long)HandlerLog.Interval.TotalMilliseconds;
        if (Interlocked.Exchange(ref _loggedInterval, interval) != interval) LogInvalidResponse(node.Name, problem);
        return problem;
    }

    async ValueTask<ApplicationReply> ExecuteAsync(LinkPeer from, ApplicationRequest request)
    {
        if (!from.IsApplication) return Reject(ErrorCode.InvalidArgument, "only an application node can send this request");
        if (node.State.Unready() is { } unready) return new ApplicationReply { Failure = unready };
        return request switch
        {
            { Relay: { } relayed } => Relay(from.Application, relayed),
            { OpCase: ApplicationRequest.OpOneofCase.CheckReader } => await CheckReaderAsync(request.CheckReader).ConfigureAwait(false),
            { Heartbeat.Attachment: 0 } => Describe(knownView: null),
            { Heartbeat.Attach: not null } => await AttachAsync(from, request.Heartbeat).ConfigureAwait(false),
            { Heartbeat: { } heartbeat } => Continue(from.Application, heartbeat),
            _ => Reject(ErrorCode.InvalidArgument, $"node {node.Name} cannot serve {request.OpCase}"),
        };
    }

    async ValueTask<ApplicationReply> CheckReaderAsync(string token) => node.Links.Handlers.Clients is { } clients
        ? new ApplicationReply { Failure = await clients.CheckReaderAsync(token).ConfigureAwait(false) }
        : Reject(ErrorCode.Refused, $"node {node.Name} cannot check the token, because it requires none");

    async ValueTask<ApplicationReply> AttachAsync(LinkPeer from, Heartbeat heartbeat)
    {
        var attach = heartbeat.Attach;
        if (attach.ClusterId.Length > 0 && attach.ClusterId != node.State.Members.ClusterId)
            return Reject(ErrorCode.Refused, $"node {node.Name} belongs to another cluster");
        if (AttachRules.Check(attach, from.HostableKinds, hosts.Catalog.Builds) is { } invalid) return new ApplicationReply { Failure = invalid };
        var build = Build.Of(attach.Manifest);
        if (await builds.RecordAsync(build).ConfigureAwait(false) is { } unrecorded) return new ApplicationReply { Failure = unrecorded };
        lock (_gate) return CheckRoom(from.Application, heartbeat.Attachment) ?? Open(from.Application, heartbeat, build);
    }

    ApplicationReply? CheckRoom(string address, ulong number)
    {
        if (_isStopped) return Reject(ErrorCode.NodeStopping, $"node {node.Name} is stopping");
        if (!node.Links.Reaches(address)) return Reject(ErrorCode.StaleEpoch, "the connection for requests has ended");
        if (_nodes.TryGetValue(address, out var earlier))
            return earlier.Number >= number ? Reject(ErrorCode.StaleEpoch, "the node has attached again since") : null;
        return _nodes.Count >= ApplicationLimits.Attachments
            ? Reject(ErrorCode.Overloaded, $"node {node.Name} has reached the limit of {ApplicationLimits.Attachments} application nodes")
            : null;
    }

    ApplicationReply Open(string address, Heartbeat heartbeat, Build build)
    {
        if (_nodes.TryGetValue(address, out var earlier)) Close(earlier, "it has attached again");
        var (attach, uid) = (heartbeat.Attach, ApplicationAddress.UidOf(address));
        var info = new NodeInfo { Uid = uid.Value, Incarnation = 1, Name = attach.Name, Address = address, Zone = attach.Zone };
        info.Roles.Add(attach.Roles);

        // The attachment exists before a leader can choose the node.
        var attachment = attachments.Open(uid, attach.Name, address);
        var member = ApplicationNode.MemberOf(info, isDraining: heartbeat.Stage != ApplicationStage.Serving || heartbeat.Impairment.Length > 0);
        var attached = _nodes[address] = new AttachedNode(heartbeat.Attachment, attachment, hosts.Exchange.Add(member, attach.StartedMs, build));
        LogAttached(node.Name, attach.Name, build.Manifest.Name, build.Manifest.Version);
        KeepTicking();
        var reply = Apply(attached, heartbeat, knownView: null);
        reply.Timeouts = SharedTimeouts.Of(node.Options);
        return reply;
    }

    ApplicationReply Continue(string address, Heartbeat heartbeat)
    {
        lock (_gate)
        {
            return _nodes.TryGetValue(address, out var attached) && attached.Number == heartbeat.Attachment
                ? Apply(attached, heartbeat, heartbeat.View)
                : Reject(ErrorCode.StaleEpoch, $"node {node.Name} has ended the attachment");
        }
    }

    ApplicationReply Apply(AttachedNode attached, Heartbeat heartbeat, ulong? knownView)
    {
        var wasListed = attached.Stage < ApplicationStage.Closed;
        var wasImpaired = attached.IsImpaired;
        attached.Apply(heartbeat);

        // A node that is not ready must get no activation before the next tick.
        if (attached.IsImpaired != wasImpaired) ReviewFitness();
        if (wasListed && attached.Stage >= ApplicationStage.Closed) hosts.Exchange.Remove(attached.Listed);
        var reply = Describe(knownView);
        reply.IsOverloaded = attached.IsOverloaded;
        reply.IsAvoided = attached.IsAvoided;
        return reply;
    }

    ApplicationReply Describe(ulong? knownView)
    {
        var members = node.State.Members;
        return new ApplicationReply
        {
            View = knownView >= members.View ? null : StorageViews.Of(members, hosts.Catalog.Aliases),
            NowMs = node.State.EnsureTimeIsSet() ? (ulong)node.Time.GetUtcNow().ToUnixTimeMilliseconds() : 0,
            EffectsHeld = node.State.Replicas.FirstOrDefault()?.Part<GrainStatePart>().AreEffectsHeld == true,
            Revivals = observers.Revivals,
            UnfitMembers = { members.Members.Values.Where(IsUnfit).Select(member => member.Uid.Value) },
        };
    }

    static bool IsUnfit(Member member) => member.State != MemberState.Removed && (!member.IsActive || member.Suspected || member.IsImpaired);

    ApplicationReply Relay(string address, RelayedNotifications relayed)
    {
        Build? build;
        lock (_gate) build = _nodes.GetValueOrDefault(address)?.Listed.Code.Build;
        if (build is null) return Reject(ErrorCode.StaleEpoch, $"node {node.Name} has ended the attachment");
        if (relayed.Notifications.Count is > ObserverLimits.BatchCount and var count)
            return Reject(ErrorCode.InvalidArgument, $"notifications has {count} items; the limit is {ObserverLimits.BatchCount}");

        // The kind decides which tokens may receive a notification.
        return relayed.Notifications.All(item => item.Notification is { } notification && build.Find(notification.Kind) is not null)
            ? observers.Accept(relayed)
            : Reject(ErrorCode.InvalidArgument, "a notification names a kind that its node does not host");
    }

    void Disconnect(AttachedNode attached, string reason)
    {
        Close(attached, reason);
        node.Links.Reversed.Close(attached.Attachment.Address);
    }

    void Close(AttachedNode attached, string reason)
    {
        var attachment = attached.Attachment;
        _nodes.Remove(attachment.Address);
        hosts.Exchange.Remove(attached.Listed);
        attachments.Close(attachment);
        if (attachment.IsStopping) LogDetached(node.Name, attachment.Name);
        else LogLost(node.Name, attachment.Name, reason);

        // A node that has stopped before its work ended may not have relayed all notifications.
        if (!_isStopped && attached.Stage != ApplicationStage.Detached) observers.ReportGap();
    }

    bool NeedsTicks() => !_isStopped && (_nodes.Count > 0 || losses.HasRecords || builds.HasCandidatesToRetire);

    void KeepTicking()
    {
        lock (_gate)
        {
            if (_timer is not null || !NeedsTicks()) return;
            using (ExecutionContext.SuppressFlow())
                _timer = node.Time.CreateTimer(_ => Tick(), null, ApplicationLimits.Heartbeat, ApplicationLimits.Heartbeat);
        }
    }

    /// <summary>Silence is counted in ticks, so that a storage node that has stalled blames no application node.</summary>
    void Tick()
    {
        lock (_gate)
        {
            if (_isStopped) return;
            foreach (var silent in _nodes.Values.Where(attached => ++attached.SilentTicks > ApplicationLimits.SilentTicks).ToArray())
                Disconnect(silent, $"it has sent no heartbeat for {ApplicationLimits.SilentTicks} s");
            EnforceClaims();
            ReviewFitness();
            CompareLoads();
            losses.Sweep();
            builds.Tick();
            if (!NeedsTicks()) Interlocked.Exchange(ref _timer, null)?.Dispose();
        }
    }

    void ReviewFitness()
    {
        if (!_nodes.Values.Any(attached => attached.IsImpaired || attached.IsAvoided)) return;
        var serving = _nodes.Values.Where(attached => attached.Stage == ApplicationStage.Serving);
        foreach (var application in serving.GroupBy(attached => attached.Listed.Code.Build.Manifest.Name, StringComparer.Ordinal))
        {
            var avoided = AvoidedHosts.Of([.. application.Select(attached => attached.Report)]);
            foreach (var attached in application) attached.Avoid(avoided.Contains(attached.Attachment.Uid));
        }
    }

    /// <summary>A stray node may have attached before the application that claims its kinds.</summary>
    void EnforceClaims()
    {
        var catalog = hosts.Catalog;
        if (catalog == _claimsCheckedIn) return;
        _claimsCheckedIn = catalog;
        foreach (var build in _nodes.Values.ToLookup(attached => attached.Listed.Code.Build))
        {
            if (KindClaims.Check(build.Key.Manifest, catalog.Builds) is not { } claimed) continue;
            foreach (var stray in build) Disconnect(stray, claimed);
        }
    }

    void CompareLoads()
    {
        // The nodes that take the work of an avoided one must not seem overloaded.
        var serving = _nodes.Values.Where(attached => attached is { Stage: ApplicationStage.Serving, IsAvoided: false });
        foreach (var build in serving.GroupBy(attached => attached.Listed.Code.Build))
        {
            var mean = build.Average(attached => (double)attached.Activations);
            foreach (var attached in build) attached.CompareWith(mean);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name}: the application node {Node} has attached, with {Application} {Version}")]
    partial void LogAttached(string name, string node, string application, string version);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name}: the application node {Node} has detached")]
    partial void LogDetached(string name, string node);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name}: the application node {Node} was lost, because {Reason}")]
    partial void LogLost(string name, string node, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name} has rejected a response of an application node: {Problem}")]
    partial void LogInvalidResponse(string name, string problem);
}
