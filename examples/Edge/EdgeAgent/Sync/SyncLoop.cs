using System.Security.Cryptography;
using System.Text.Json;
using Edge.Contracts;
using EdgeAgent.Limits;
using EdgeAgent.Serving;
using Microsoft.Extensions.Options;

namespace EdgeAgent.Sync;

/// <summary>
/// Keeps the node in sync with the control plane: registers once, sends heartbeats, and requests a plan when the fleet has a new revision. The node
/// keeps serving while the control plane is unreachable.
/// </summary>
public sealed class SyncLoop(
    ControlPlaneClient controlPlane, Deployer deployer, QuotaMeters quotas, AgentMetrics metrics, Backoff backoff, IOptions<AgentOptions> settings,
    TimeProvider time, ILogger<SyncLoop> logger) : BackgroundService
{
    readonly AgentOptions _settings = settings.Value;
    readonly ProcessorUse _processor = new(time);

    /// <summary>The idempotency key that deduplicates a registration retried after a lost response.</summary>
    readonly string _key = RandomNumberGenerator.GetHexString(64, lowercase: true);
    readonly TaskCompletionSource<string> _registered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile TaskCompletionSource _polled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    IReadOnlyList<FunctionState> _told = [];
    long? _refused;

    /// <summary>
    /// Whether the control plane is known to have the result of the last sync. If not, the node requests a new plan, which reports its state.
    /// </summary>
    bool _isInStep;
    volatile bool _hasNews;

    /// <summary>A task that completes with the node's ID once the node is registered.</summary>
    public Task<string> Registered => _registered.Task;

    /// <summary>The latest revision that the control plane reported, or null if it has not responded yet.</summary>
    public long? FleetRevision { get; private set; }

    /// <summary>Whether the last exchange with the control plane succeeded.</summary>
    public bool IsConnected { get; private set; }

    /// <summary>Restores the deployed functions before the first request arrives.</summary>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        deployer.Restore();
        deployer.Changed += Poll;
        return base.StartAsync(cancellationToken);
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        quotas.Save();
    }

    /// <summary>Sends the next heartbeat now.</summary>
    public void Poll() => _polled.TrySetResult();

    /// <summary>Requests a plan now, because the control plane node that handles the heartbeat may not know of the change yet.</summary>
    public void AskForPlan()
    {
        _hasNews = true;
        Poll();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var failures = 0;
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                quotas.Save();
                failures = await BeatAsync(stoppingToken) ? 0 : failures + 1;
                IsConnected = true;
            }
            catch (Exception e) when (e is ControlPlaneException or IOException or UnauthorizedAccessException or JsonException)
            {
                failures++;
                IsConnected = _isInStep = false;
                logger.LogWarning("{Failure}; still serving {Functions} functions", e.Message, deployer.Table.Functions.Count);
            }

            var wait = failures > 0 ? backoff.Wait(failures, Random.Shared.NextDouble()) : _settings.Heartbeat;
            await _polled.Task.WaitAsync(wait, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_polled.Task.IsCompleted) _polled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <returns>False if a retryable failure occurred.</returns>
    async Task<bool> BeatAsync(CancellationToken ct)
    {
        await SignInAsync(ct);
        if (_hasNews) _hasNews = _isInStep = false;
        var states = deployer.States;
        var beat = new Heartbeat
        {
            CpuPercent = _processor.Percent(),
            MemBytes = Environment.WorkingSet,
            Functions = states.SequenceEqual(_told) ? null : states,
        };
        var reply = await controlPlane.SendAsync(beat, ct);
        (_told, FleetRevision) = (states, reply.Revision);
        return (_isInStep && (deployer.Table.State.Revision == reply.Revision || _refused == reply.Revision)) || await SyncAsync(reply.Revision, ct);
    }

    /// <returns>False if a retryable failure occurred.</returns>
    async Task<bool> SyncAsync(long revision, CancellationToken ct)
    {
        SyncPlan plan;
        do
        {
            plan = await controlPlane.AskPlanAsync(deployer.Table.State.ToPresent(), ct);
            if (await CarryOutAsync(plan, ct) is not { } error) continue;
            // Retrying this revision would fail the same way; a later revision may succeed.
            if (!error.Retryable) _refused = revision;
            return _isInStep = !error.Retryable;
        }
        // A plan that holds only some of many pending schemas does not advance the revision; the next plan continues from there.
        while (plan.Revision < revision && plan.Actions.Count > 0);
        return _isInStep = true;
    }

    async Task<ErrorInfo?> CarryOutAsync(SyncPlan plan, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        var failure = await deployer.ApplyAsync(plan, ct);
        metrics.Synced(failure is null, time.GetElapsedTime(began));
        if (failure is null) logger.LogInformation("synced to revision {Revision} with {Actions} actions", plan.Revision, plan.Actions.Count);
        if (plan.Actions.Count == 0) return failure?.Error;
        var result = new SyncResult(failure is null, failure?.Error.Message, failure?.Functions, failure?.Error.Details);
        await controlPlane.AcknowledgeAsync(new SyncAck(plan.SyncId, result), ct);
        return failure?.Error;
    }

    /// <summary>Registers the node on its first run and refreshes its token monthly.</summary>
    async Task SignInAsync(CancellationToken ct)
    {
        var (file, now) = (Path.Combine(_settings.DataFolder, "node.json"), time.GetUtcNow());
        var identity = controlPlane.Identity ?? NodeIdentity.Read(file);
        if (identity is null)
        {
            var node = new RegisterNode(_settings.Name, _settings.Region, _settings.Labels, _key);
            var registered = await controlPlane.RegisterAsync(node, _settings.ApiKey, ct);
            identity = new NodeIdentity(registered.Node.Id, registered.Token, now);
            identity.Write(file);
            logger.LogInformation("{Name} is registered as {NodeId}", _settings.Name, identity.NodeId);
        }

        controlPlane.Identity = identity;
        _registered.TrySetResult(identity.NodeId);
        if (!identity.IsOld(now)) return;
        identity = identity with { Token = (await controlPlane.RefreshTokenAsync(ct)).Token, Since = now };
        identity.Write(file);
        controlPlane.Identity = identity;
    }
}
