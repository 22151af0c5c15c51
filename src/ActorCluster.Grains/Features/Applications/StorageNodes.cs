using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Keyspace;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>
/// The storage nodes of an application node. It finds them through its seeds, keeps a <see cref="StorageLink"/> to each, and takes the members, the
/// partition map and the time from their responses. This class is thread-safe.
/// </summary>
/// <param name="node">This node.</param>
/// <param name="settings">Its seeds and labels.</param>
/// <param name="own">Its code.</param>
/// <param name="attachments">Its attachments.</param>
/// <param name="countActivations">Counts its activations, including its stateless workers.</param>
sealed partial class StorageNodes(NodeContext node, ApplicationSettings settings, NodeBuild own, Attachments attachments, Func<int> countActivations)
    : IStorageLinkOwner, IDisposable
{
    /// <summary>A response that took longer says too little about the time. A smaller difference does not move the clock back and forth.</summary>
    const long ClockErrorMs = 500;

    readonly Lock _gate = new();
    readonly ILogger _logger = Proto.Log.CreateLogger("ActorCluster.Applications");
    readonly SortedDictionary<string, StorageLink> _links = new(StringComparer.Ordinal);
    readonly Dictionary<StorageLink, string> _logged = [];
    readonly TaskCompletionSource _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile StorageView? _view;
    volatile string? _seedProblem;
    NodeLoad _load = new();
    ApplicationStage _stage;
    Task _search = Task.CompletedTask;
    ITimer? _timer;
    bool _isStopped;

    /// <summary>Occurs, in order, when the members, their reachability or the partition map have changed. Handlers must not block.</summary>
    public event Action<MembershipSnapshot>? MembersChanged;

    /// <summary>Occurs with the address of a storage node and its response to a heartbeat. Handlers must not block.</summary>
    public event Action<string, ApplicationReply>? Responded;

    /// <summary>Gets a task that completes when the node has tried each storage node, and is attached to some.</summary>
    public Task Joined => _joined.Task;

    /// <summary>Gets a task that faults when the seeds belong to another cluster than the one whose grains this process has run.</summary>
    public Task Failed => _failed.Task;

    public ApplicationFitness Fitness { get; } = new(node, settings.WhyUnready);

    public IReadOnlyDictionary<string, string>? KindAliases => _view?.KindAliases;

    public bool AreEffectsHeld => Links().Any(link => link.IsAttached && link.AreEffectsHeld);

    /// <summary>Gets why the node is attached to no storage node, or null.</summary>
    public string? WhyDetached => Links().Any(link => link.IsAttached)
        ? null
        : $"{node.Name} is attached to no storage node: {_seedProblem ?? Problems() ?? "it is connecting"}";

    public NodeCondition Condition =>
        new("storage_unreachable", _ => Problems() is { } problems ? $"this node is not attached to {problems}" : _seedProblem);

    public NodeCondition TimeoutsCondition =>
        new("timeouts_differ", _ => Links().Select(link => link.OtherTimeouts).OfType<string>().FirstOrDefault());

    public void Start()
    {
        lock (_gate) _timer = node.Time.CreateTimer(_ => Tick(), null, TimeSpan.Zero, ApplicationLimits.Heartbeat);
    }

    /// <summary>Enters a later stage, and completes when each storage node has confirmed it, has been lost or is slow to attach.</summary>
    public Task AnnounceAsync(ApplicationStage stage)
    {
        lock (_gate) _stage = stage > _stage ? stage : _stage;
        return Task.WhenAll(Links().Select(link => link.AnnounceAsync()));
    }

    /// <summary>Applies an operator's drain or cancels it, and completes when the storage nodes know.</summary>
    public Task SetDrainedAsync(bool isDrained)
    {
        Fitness.IsDrained = isDrained;
        return Task.WhenAll(Links().Select(link => link.AnnounceAsync()));
    }

    /// <summary>Returns why a caller's token may not read all data, or null if a storage node has confirmed that it may.</summary>
    public async Task<Failure?> CheckReaderAsync(string token)
    {
        var failure = Failures.NotExecuted(ErrorCode.NotAMember, $"{node.Name} cannot check tokens until it is attached to a storage node");
        var request = new ApplicationRequest { CheckReader = token };
        foreach (var attached in Links().Where(link => link.IsAttached))
        {
            // A storage node that is failing or has just restarted gives no verdict, so the next one is asked.
            failure = (await StorageLink.AskAsync(node.Links, attached.Address, request, ApplicationLimits.Silence).ConfigureAwait(false)).Failure;
            if (failure is null || !Failures.IsTransient(failure.Code)) break;
        }

        return failure;
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isStopped = true;
            _timer?.Dispose();
        }

        foreach (var link in Links()) link.Stop();
        _joined.TrySetCanceled();
    }

    Heartbeat IStorageLinkOwner.NewHeartbeat(bool attaches)
    {
        Heartbeat heartbeat;
        lock (_gate) heartbeat = new Heartbeat { Load = _load.Clone(), Stage = _stage, View = _view?.View ?? 0 };
        heartbeat.Load.Actors = (uint)countActivations();
        Fitness.Describe(heartbeat);
        if (!attaches) return heartbeat;
        heartbeat.Attach = new AttachApplication
        {
            Name = node.Name,
            Zone = settings.Zone,
            Roles = { settings.Roles },
            ClusterId = _view?.ClusterId ?? "",
            StartedMs = own.StartedMs,
            Manifest = own.Build.Manifest,
        };
        return heartbeat;
    }

    void IStorageLinkOwner.Apply(string address, ApplicationReply reply, TimeSpan roundTrip)
    {
        if (reply.NowMs > 0) SetTime((long)reply.NowMs, roundTrip);
        if (reply.View is { } view) Apply(view);
        Fitness.Apply(reply);
        Responded?.Invoke(address, reply);
    }

    void IStorageLinkOwner.Changed(StorageLink link)
    {
        lock (_gate)
        {
            if (_isStopped || _links.GetValueOrDefault(link.Address) != link) return;
            if (!link.IsAttached) node.State.ForgetLeadersAt(link.Address);
            else _seedProblem = null;
            if (_logged.GetValueOrDefault(link) is var logged && logged == (link.Problem ?? "")) return;
            _logged[link] = link.Problem ?? "";
            if (link.Problem is { } problem) LogNotAttached(node.Name, link.Name, problem);
            else LogAttached(node.Name, link.Name);
            Publish();
        }
    }

    StorageLink[] Links()
    {
        lock (_gate) return [.. _links.Values];
    }

    string? Problems() => Links().Where(link => link.Problem is not null).Select(link => $"{link.Name} ({link.Problem})").ToList() is [_, ..] problems
        ? string.Join(", ", problems)
        : null;

    void Tick()
    {
        lock (_gate)
        {
            if (_isStopped) return;
            _load = settings.MeasureLoad();

            // All storage nodes may have got new addresses.
            if (_search.IsCompleted && _links.Values.All(link => link.Problem is not null)) _search = SearchAsync();
        }

        var links = Links();
        Fitness.Sample(links);
        foreach (var link in links) _ = link.BeatAsync();
    }

    async Task SearchAsync()
    {
        var seeds = await settings.FindSeeds().ConfigureAwait(false);
        var problems = await Task.WhenAll(seeds.Select(AskSeedAsync)).ConfigureAwait(false);
        var problem = seeds.Count == 0 ? "the seeds name no address" : problems.Contains(null) ? null : string.Join("; ", problems);
        if (Links().Any(link => link.IsAttached)) problem = null;
        if (problem is not null && problem != _seedProblem) LogNoSeed(node.Name, problem);
        _seedProblem = problem;
    }

    async Task<string?> AskSeedAsync(string seed)
    {
        var request = new ApplicationRequest { Heartbeat = new Heartbeat() };
        var reply = await StorageLink.AskAsync(node.Links, seed, request, ApplicationLimits.Silence).ConfigureAwait(false);
        if (reply.View is not { } view) return $"{seed}: {reply.Failure?.Message}";
        if (UpgradeGate.Of(StorageViews.ToSnapshot(view, node.State.Self, static _ => false)) is { } gate) return $"{seed}: {gate.Text}";
        Apply(view);
        return null;
    }

    void Apply(StorageView view)
    {
        lock (_gate)
        {
            if (_view is { } known && known.ClusterId != view.ClusterId)
            {
                // Its in-memory grains and its sessions belong to the cluster that it has known.
                var message = $"{node.Name} has served the cluster {known.ClusterId}, but its seeds now belong to {view.ClusterId}; restart it";
                _failed.TrySetException(new InvalidOperationException(message));
                return;
            }

            if (_isStopped || _view?.View >= view.View) return;
            _view = view;
            var added = Reconcile(view);
            Publish();
            foreach (var link in added) _ = link.RunAsync();
        }
    }

    /// <summary>Stops the links to the nodes that a view lacks, and returns the new links.</summary>
    List<StorageLink> Reconcile(StorageView view)
    {
        // A node that has replaced another at the same address comes first. The link reaches whichever process listens there.
        var wanted = view.Members.OrderByDescending(member => member.View).Select(member => member.Node).DistinctBy(info => info.Address).ToList();
        foreach (var link in _links.Values.Where(link => !wanted.Exists(info => info.Address == link.Address)).ToArray())
        {
            _links.Remove(link.Address);
            _logged.Remove(link);
            node.State.ForgetLeadersAt(link.Address);
            link.Stop();
        }

        var added = wanted.FindAll(info => !_links.ContainsKey(info.Address));
        return added.ConvertAll(info => _links[info.Address] = new StorageLink(node, attachments, this, new(info.Uid), info.Name, info.Address));
    }

    void Publish()
    {
        MembersChanged?.Invoke(StorageViews.ToSnapshot(_view!, node.State.Self, address => _links[address].IsAttached));
        var links = _links.Values;
        if (links.Any(link => link.IsAttached) && links.All(link => link.IsAttached || link.Problem is not null)) _joined.TrySetResult();
    }

    void SetTime(long storageMs, TimeSpan roundTrip)
    {
        if (node.Time is not ClusterTime time) return;
        var startMs = storageMs + (long)(roundTrip.TotalMilliseconds / 2) - time.ElapsedMs;
        var isPrecise = roundTrip.TotalMilliseconds < ClockErrorMs;
        if (time.AgreedStartMs is not { } known || (isPrecise && Math.Abs(startMs - known) > ClockErrorMs)) time.AgreedStartMs = startMs;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} is attached to the storage node {Storage}")]
    partial void LogAttached(string name, string storage);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name} is not attached to the storage node {Storage}, and retries: {Reason}")]
    partial void LogNotAttached(string name, string storage, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name} has found no storage node through its seeds, and retries: {Reason}")]
    partial void LogNoSeed(string name, string reason);
}
