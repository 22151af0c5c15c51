using ActorCluster.Features;
using ActorCluster.Grains;
using ActorCluster.Grains.Hosting;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;
using ActorCluster.Space;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Proto;
using Proto.Cluster;

namespace ActorCluster;

/// <summary>The dependencies and grain kinds that an application supplies to a node in addition to its settings.</summary>
public sealed record ClusterNodeSetup
{
    /// <summary>Gets the kinds of replicated grains that this node hosts. Other nodes may host other kinds.</summary>
    public GrainKinds Kinds { get; init; } = new();

    /// <summary>Gets the kinds of plain virtual actors, which are placed like grains but have no replicated state.</summary>
    public IReadOnlyList<ClusterKind> PlainKinds { get; init; } = [];

    /// <summary>Gets the provider of all the node's timers and clocks.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Gets the node's logger factory.</summary>
    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    /// <summary>
    /// Gets the file system. It is not used if <see cref="ActorClusterOptions.DataDirectory"/> is <see cref="ActorClusterOptions.InMemory"/>.
    /// </summary>
    public IFileSystem Files { get; init; } = new OsFileSystem();

    /// <summary>Gets a function that makes final changes to the Proto.Actor configuration.</summary>
    public Func<ActorSystemConfig, ActorSystemConfig> ConfigureSystem { get; init; } = static config => config;

    /// <summary>Gets the messages and settings of a Proto.Cluster application. Its kinds are among the <see cref="PlainKinds"/>.</summary>
    internal ProtoActorOptions ProtoActors { get; init; } = new(services: null);

    /// <summary>Gets a function that adjusts the options of the connections to other nodes.</summary>
    internal Func<LinkOptions, LinkOptions> ConfigureLinks { get; init; } = static options => options;

    /// <summary>Gets the node's memory budget, or null for that of the process.</summary>
    internal MemoryBudget? Memory { get; init; }

    /// <summary>Gets the function that returns the free space of the volume with a directory, or null if that is unknown.</summary>
    internal Func<string, long?> FreeDiskBytes { get; init; } = SpaceMonitor.FreeBytesAt;

    /// <summary>Gets the name and the version that the node advertises.</summary>
    internal ApplicationLabel Application { get; init; } = ApplicationLabel.None;

    /// <summary>Gets the health warning about security settings that the application ignores, or null if there are none.</summary>
    internal string? IgnoredProtection { get; init; }

    /// <summary>Gets the function that returns the application's own warnings. They may depend on the node, so it runs at the start.</summary>
    internal Func<IEnumerable<INodeWarning>> Warnings { get; init; } = static () => [];

    /// <inheritdoc cref="Grains.Features.Applications.ApplicationSettings.WhyUnready"/>
    internal Func<string?> WhyUnready { get; init; } = static () => null;

    /// <summary>Gets whether a developer runs the node, whose debugger kills it without any fault of its grains.</summary>
    internal bool IsDevelopment { get; init; }

    /// <summary>
    /// Gets whether an empty node that can form a cluster alone does so without listening for members first. The variable is set by
    /// <c>actorctl dev</c>, and for the tests of this repository, which start hundreds of single nodes, many of them as processes.
    /// </summary>
    internal bool FormsAtOnce { get; init; } = Environment.GetEnvironmentVariable("DOTNET_ACTORCLUSTER_FORMS_AT_ONCE") == "1";

    /// <summary>Gets whether the node takes its wall clock as it is, for a test that stops that clock while its timers run.</summary>
    internal bool TrustsClock { get; init; }

    /// <summary>Gets the engine that keeps rows on disk, or null if no installed package has one.</summary>
    internal IRowEngine? RowEngine { get; init; } =
        OptionalPackage.InstalledFeatures.Select(feature => feature.RowEngine).OfType<IRowEngine>().FirstOrDefault();
}
