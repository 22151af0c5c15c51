using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Calls;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Deployments;

/// <summary>
/// Executes the grain calls of the HTTP API and the gRPC API. Only a node that has a method can translate its name and its JSON, so a call that this
/// node cannot translate is passed whole to a node that can. This class is thread-safe.
/// </summary>
/// <param name="node">This node.</param>
/// <param name="execution">What activations need to run their calls.</param>
/// <param name="kinds">The kinds of this node.</param>
/// <param name="hosts">The nodes that have each kind.</param>
/// <param name="attachments">The attachments to other nodes.</param>
/// <param name="local">Translates and executes calls with this node's code.</param>
sealed class NamedCalls(NodeContext node, ExecutionServices execution, GrainKinds kinds, KindHosts hosts, Attachments attachments, JsonCalls local)
{
    readonly ConcurrentDictionary<(string Node, ulong Id), CancellationTokenSource> _served = new();
    ulong _lastId;

    public JsonCalls Local => local;

    /// <summary>Gets or sets the function that returns whether this node is about to stop. Other nodes then choose another one.</summary>
    public Func<bool> IsStopping { get; set; } = static () => false;

    /// <summary>Returns whether a call was not executed for a reason that another build may not have.</summary>
    public static bool IsUntranslated(Failure? failure) =>
        failure is { Outcome: OutcomeKind.NotExecuted, Code: ErrorCode.UnknownKind or ErrorCode.InvalidArgument };

    /// <summary>Does what <see cref="GrainKinds.HostedMethod"/> does, unless a class on any node has the kind itself.</summary>
    public (string Kind, string Method) HostedMethod(string kind, string method) =>
        hosts.Catalog.IsMixed && hosts.IsKnown(kind) ? (kind, method) : kinds.HostedMethod(kind, method);

    /// <summary>Tries one node of each other build that has the kind.</summary>
    /// <param name="call">The call.</param>
    /// <param name="rejection">Why this node did not execute it.</param>
    /// <param name="deadline">Cancels the call.</param>
    public async Task<GrainReply> ForwardAsync(NamedCall call, Failure rejection, CancellationToken deadline)
    {
        call.TraceParent = GrainTracing.Sent;
        List<Build> tried = [hosts.Catalog.Own.Build];
        Failure? unknown = null;
        for (var catalog = hosts.Catalog; catalog.Expects(call.Kind, Fits); catalog = hosts.Catalog)
        {
            foreach (var host in BuildCatalog.Rank(catalog.HostsOf(Fits), call.Identity).Where(host => Fits(catalog.Of(host)!.Build)))
            {
                var response = await SendAsync(host, call, deadline).ConfigureAwait(false);
                if (response.Reply is not { } reply)
                {
                    if (response.Failure.Outcome == OutcomeKind.Unknown) unknown = response.Failure;
                    if (unknown is not null && call.IdempotencyKey.Length == 0) return new GrainReply { Failure = unknown };
                    continue;
                }

                if (!IsUntranslated(reply.Failure)) return reply.Failure is null || unknown is null ? reply : new GrainReply { Failure = unknown };
                tried.Add(catalog.Of(host)!.Build);
                // A node that has the method explains best what is wrong with the call.
                if (rejection.Code == ErrorCode.UnknownKind) rejection = reply.Failure;
            }

            if (catalog.Expects(call.Kind, Fits)) hosts.Waiting.Note(call.Kind, call.Identity);
            if (catalog.Expects(call.Kind, Fits) && !await hosts.PauseAsync(deadline).ConfigureAwait(false))
                return new GrainReply { Failure = unknown ?? DeploymentFailures.Unavailable($"method '{call.Method}' of kind '{call.Kind}'") };
        }

        return new GrainReply { Failure = unknown ?? rejection };

        bool Fits(Build build) => !tried.Contains(build) && (build.Find(call.Kind) ?? build.FindByAlias(call.Kind)) is not null;
    }

    /// <summary>Executes a call that another node has forwarded, until that node cancels it.</summary>
    public async Task<DeploymentReply> ServeAsync(string sender, NamedCall call)
    {
        if (IsStopping()) return new() { Failure = Failures.NotExecuted(ErrorCode.NodeStopping, $"node {node.Name} is stopping") };
        var cancellation = _served[(sender, call.Id)] = new CancellationTokenSource(CallTimeouts.Longest, node.Time);
        // Deserializers and filters are application code, which must not run on the thread that reads the link.
        var running = Task.Run(() => ExecuteAsync(call, cancellation.Token));
        execution.PendingDeactivations.Add(running); // A stopping node waits for it, because the other node cannot retry it.
        var reply = await running.ConfigureAwait(false);
        if (_served.TryRemove((sender, call.Id), out _)) cancellation.Dispose();
        return new DeploymentReply { Reply = reply };
    }

    public void Cancel(string sender, ulong id)
    {
        if (_served.TryRemove((sender, id), out var cancellation)) _ = cancellation.CancelAsync();
    }

    async Task<GrainReply> ExecuteAsync(NamedCall call, CancellationToken ct)
    {
        using var activity = ActivityContext.TryParse(call.TraceParent, null, isRemote: true, out var parent) ? GrainTracing.Forwarded(parent) : null;
        var (kind, method) = HostedMethod(call.Kind, call.Method);
        try
        {
            var (reply, failure) = await local
                .CallAsync(kind, call.Identity, method, call.Body, call.IsProtobuf, call.IdempotencyKey, call.OnlyReads, call.AwaitedMs, ct)
                .ConfigureAwait(false);
            failure?.Exception = null; // These APIs do not reveal it.
            return new GrainReply { Message = reply, Failure = failure };
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            node.FaultLog.Threw(kind, call.Identity, method, e);
            return new GrainReply { Failure = Failures.Unknown(ErrorCode.Internal, $"the call failed on {node.Name}; see its log") };
        }
    }

    async Task<DeploymentReply> SendAsync(Member host, NamedCall call, CancellationToken deadline)
    {
        var request = new DeploymentRequest { CallNamed = new NamedCall(call) { Id = Interlocked.Increment(ref _lastId) } };
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(deadline, attachments.Of(host).Lost);
        var response = await hosts.AskAsync(host, request, CallTimeouts.Longest, wait.Token).ConfigureAwait(false);
        if (response.Failure?.Outcome != OutcomeKind.Unknown) return response;
        var cancel = new DeploymentRequest { CancelNamed = request.CallNamed.Id };
        _ = hosts.AskAsync(host, cancel, node.Options.RequestTimeout, CancellationToken.None).AsTask();
        return response;
    }
}
