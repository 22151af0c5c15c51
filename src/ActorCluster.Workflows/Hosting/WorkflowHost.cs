using ActorCluster.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows;

/// <summary>A workflow class that the application has registered.</summary>
sealed record HostedWorkflow(WorkflowType Type, Func<IServiceProvider, Workflow> Create)
{
    public string Start { get; } = WorkflowMethods.Start(Type.Version).Name;

    public string StartWithOptions { get; } = WorkflowMethods.StartWithOptions(Type.Version).Name;

    public string Wake { get; } = WorkflowMethods.Wake(Type.Version).Name;

    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Gets the services of its constructor that are not singletons.</summary>
    public Lazy<IReadOnlyList<(Type Service, bool KeepsData)>> PerScope { get; init; } = new([]);

    /// <inheritdoc cref="ScopedServices.ContextsIn"/>
    public Lazy<IReadOnlyList<Type>> Contexts { get; init; } = new([]);

    public bool HasServicesPerScope => PerScope.Value.Count > 0;

    /// <summary>Gets whether a step could see what an earlier one has left in a service, such as a row that a <c>DbContext</c> tracks.</summary>
    public bool NeedsScopePerStep => PerScope.Value.Any(service => service.KeepsData);
}

/// <summary>What the instances on one node share. This class is thread-safe.</summary>
sealed class WorkflowHost
{
    /// <summary>Each query holds a whole history.</summary>
    const int MaxQueries = 16;

    readonly SortedDictionary<string, HostedWorkflow[]> _versions = new(StringComparer.Ordinal);

    /// <exception cref="ArgumentException">An option is invalid, or two classes have the same name and version.</exception>
    /// <exception cref="PlatformNotSupportedException">Workflows cannot run on this version of .NET.</exception>
    public WorkflowHost(IEnumerable<HostedWorkflow> workflows, IOptions<WorkflowOptions> options, IServiceProvider services)
    {
        TaskContinuations.Verify(RuntimeInternals.IsAwaited);
        var loggers = services.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance;
        foreach (var workflow in workflows.OrderBy(workflow => workflow.Type.Version))
        {
            var type = workflow.Type;
            var earlier = _versions.GetValueOrDefault(type.Name, []);
            if (earlier is [.., var last] && last.Type.Version == type.Version)
                throw new ArgumentException($"{last.Type.Class} and {type.Class} are both version {type.Version} of the workflow '{type.Name}'.");
            _versions[type.Name] = [.. earlier, workflow with { Logger = loggers.CreateLogger(type.Class) }];
        }

        Options = options.Value.Checked();
        Services = services;
        IsStrict = services.GetService<IOptions<ActorClusterOptions>>()?.Value.StrictWorkflows ?? true;
        Runners = new Slots(Options.MaxRunners);
        Memory = new RunnerMemory(Options.MaxRunnerBytes);
        Steps = new Slots(Options.MaxSteps);
        Calls = new CallSlots(Options.MaxCallsPerName);
        Stopped = services.GetService<IHostApplicationLifetime>()?.ApplicationStopped ?? default;
        Telemetry = new WorkflowTelemetry(loggers.CreateLogger(WorkflowTelemetry.Name));
    }

    public static IServiceProvider NoServices { get; } = new ServiceCollection().BuildServiceProvider();

    public WorkflowOptions Options { get; }

    /// <inheritdoc cref="ActorClusterOptions.StrictWorkflows"/>
    public bool IsStrict { get; }

    public bool IsInTest { get; init; }

    public bool ReplaysAfterEveryOperation => Options.ReplaysAfterEveryOperation ?? IsInTest;

    public CancellationToken Stopped { get; }

    public Slots Queries { get; } = new(MaxQueries);

    public IServiceProvider Services { get; }

    public Slots Runners { get; }

    public RunnerMemory Memory { get; }

    public Slots Steps { get; }

    public CallSlots Calls { get; }

    public int Queued => Runners.Waiting + Steps.Waiting + Calls.Waiting;

    public WorkflowTelemetry Telemetry { get; }

    /// <summary>Gets the event that is set when an instance on this node begins or ceases to need an operator.</summary>
    public AsyncEvent Changed { get; } = new();

    public IEnumerable<string> Names => _versions.Keys;

    public IReadOnlyList<HostedWorkflow> VersionsOf(string name) => _versions[name];
}
