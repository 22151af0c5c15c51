using System.Security.Cryptography;
using ActorCluster.Calls.Observers;
using ActorCluster.Grains;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Features.Applications;
using ActorCluster.Keyspace;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using ActorCluster.Web.Admin;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Proto;

namespace ActorCluster;

/// <summary>Owns the layers of an application node: its outward connections, an actor system without a port, and its grains.</summary>
sealed class ApplicationHost
{
    readonly ActorClusterOptions _options;
    readonly ClusterNodeSetup _setup;
    readonly ILogger _logger;
    readonly Lazy<ActorSystem> _system;
    readonly ByteString _secret = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(ApplicationAddress.SecretBytes));
    NodeLinks _links = null!;
    TokenFile? _tokenFile;
    ApplicationRole? _role;
    IDisposable? _log;
    int _isPreparing;

    /// <param name="options">The node's settings.</param>
    /// <param name="setup">The application's kinds, and the clock that follows the cluster.</param>
    /// <param name="observers">The observers of the application.</param>
    /// <param name="memory">The node's memory budget.</param>
    public ApplicationHost(ActorClusterOptions options, ClusterNodeSetup setup, ObserverRegistry observers, MemoryBudget memory)
    {
        _options = options;
        _setup = setup;
        _logger = setup.Loggers.CreateLogger<ClusterNode>();
        _system = new(() => setup.ProtoActors.CreateSystem(setup.ConfigureSystem));
        MemberFeatures.Check(options, setup, _logger);
        var keyspace = options.Keyspace with { Memory = memory };
        var uid = ApplicationAddress.UidOf(_secret.Span);
        Runtime = new GrainRuntime(uid, options.Name, setup.Kinds, keyspace, options.Grains, setup.Time, MembershipHost.Chance())
        {
            Application = setup.Application,
            Observers = observers,
        };
    }

    public GrainRuntime Runtime { get; }

    /// <summary>Gets the actor system, which the application's services may need before the node starts.</summary>
    public ActorSystem System => _system.Value;

    public NodeWarnings? Warnings { get; private set; }

    /// <summary>Gets the storage nodes. They are available after <see cref="StartGrains"/>.</summary>
    public StorageNodes Storage => _role!.Storage;

    public bool IsPreparing => Volatile.Read(ref _isPreparing) != 0;

    public void OpenLinks(LinkOptions options)
    {
        _log = EngineLog.To(_setup.Loggers);
        _tokenFile = _options.ApplicationTokenFile is [_, ..] path ? new TokenFile(path) : null;
        _links = new NodeLinks(ApplicationCredentials.AddTo(options, _options, _tokenFile, _setup.Time), _setup.Time);
        _links.IntroduceAsApplication(_secret, System.Id);
        _tokenFile?.Follow(_setup.Time, _links.RenewToken);
    }

    public async Task CloseLinksAsync()
    {
        _tokenFile?.Dispose();
        if (_links is not null) await _links.DisposeAsync().ConfigureAwait(false);
        if (_system.IsValueCreated) await System.ShutdownAsync("the node is stopping").ConfigureAwait(false);
        _log?.Dispose();
    }

    /// <summary>Starts the grains, and begins to look for storage nodes.</summary>
    /// <param name="fail">Is called when the node must stop.</param>
    public void StartGrains(Action<Exception> fail)
    {
        System.EventStream.Subscribe<HostActorFailed>(failed => fail(failed.Error));
        var seeds = new SeedList([.. _options.Seeds], _setup.Time, _logger);
        _role = Runtime.StartApplication(System, _links, new ApplicationSettings(FindSeedsAsync)
        {
            Zone = _options.Zone,
            Roles = [.. _options.Roles.Distinct().Order(StringComparer.Ordinal)],
            MeasureLoad = new LoadMeter(System, static () => [], _setup.Time).Measure,
            WhyUnready = _setup.WhyUnready,
            OnOutOfMemory = FullHeap.EndProcessIfFull,
        });
        Storage.Responded += (_, _) => seeds.Answered();
        Warnings = new NodeWarnings(_options.Name, _setup.Time, _logger);
        Warnings.Watch([Storage.Condition, Storage.TimeoutsCondition, HeldThreads.Condition(HeldThreads.Limit), .. Runtime.Conditions]);
        Warnings.Watch(Storage.Fitness.Condition);
        if (_tokenFile is not null) Warnings.Watch(_tokenFile.Condition);
        Storage.Start();

        async Task<IReadOnlyList<string>> FindSeedsAsync()
        {
            await seeds.LookAgainAsync().ConfigureAwait(false);
            return seeds.Addresses;
        }
    }

    public async Task StopGrainsAsync()
    {
        Warnings?.Dispose();
        await Runtime.StopAsync().ConfigureAwait(false);
    }

    /// <summary>Moves the activations to other nodes, lets running work finish, and gives load balancers time to react.</summary>
    public async Task PrepareStopAsync(CancellationToken ct)
    {
        if (Interlocked.Exchange(ref _isPreparing, 1) != 0 || _role is null) return;
        var delay = Task.Delay(_options.StopDelay, _setup.Time, ct);
        await Task.WhenAll(_role.DrainAsync(_options.ShutdownTimeout), delay).WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Lets the turns and the calls in progress end, and detaches.</summary>
    public async Task DetachAsync(TimeSpan patience)
    {
        Volatile.Write(ref _isPreparing, 1);
        if (_role is not null) await _role.DetachAsync(patience).ConfigureAwait(false);
    }

    /// <summary>Returns the health of a node that has started. It is ready while it can run and call grains.</summary>
    public HealthReport Health()
    {
        var hasJoined = Storage.Joined.IsCompletedSuccessfully;
        var reason = IsPreparing ? $"{_options.Name} is about to stop" : Storage.WhyDetached ?? (hasJoined ? null : $"{_options.Name} is attaching");
        reason ??= Storage.Fitness.WhyOthersAreBetter;
        var state = IsPreparing ? MemberState.Leaving : hasJoined ? MemberState.Up : MemberState.Joining;
        string[] broken = Storage.Condition.Look(false) is { } problem ? [problem] : [];
        return new HealthReport(
            _options.Name, state.ToString(), hasJoined, WaitingFor: [], reason is null ? [] : [reason], broken, [.. Warnings!.Active.Except(broken)]);
    }
}
