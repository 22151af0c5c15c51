using ActorCluster.Grains;
using ActorCluster.Grains.BuiltIn;
using ActorCluster.Grains.Turns;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Hosting;

/// <summary>A grain class that the application registered.</summary>
/// <param name="Kind">Its kind, or null if the kind must be chosen from the class's several interfaces.</param>
/// <param name="Type">The class.</param>
/// <param name="Options">The options of the kind.</param>
sealed record GrainClass(string? Kind, Type Type, GrainKindOptions? Options);

/// <summary>The grain kinds that an application hosts. The node reads them when it starts.</summary>
/// <param name="services">The application's services.</param>
/// <param name="classes">The classes whose grains the container creates.</param>
/// <param name="replicated">Replicated kinds that are registered directly.</param>
/// <param name="plain">Plain kinds that are registered directly.</param>
sealed partial class HostedKinds(IServiceProvider services, IEnumerable<GrainClass> classes, GrainKinds replicated, IReadOnlyList<ClusterKind> plain)
{
    readonly List<ClusterKind> _plain = [.. plain];
    readonly Dictionary<string, Type> _plainClasses = new(StringComparer.Ordinal);
    readonly Dictionary<string, GrainKindOptions> _options = new(StringComparer.Ordinal);
    readonly ILogger _log = services.GetRequiredService<ILoggerFactory>().CreateLogger<HostedKinds>();
    Task? _adding;

    public required SharedServices SharedServices { get; init; }

    public GrainKinds Replicated => replicated;

    public IReadOnlyList<ClusterKind> Plain => _plain;

    /// <summary>
    /// Adds the registered classes, once. One grain of each class is created to discover the messages that it handles. The node exists by then,
    /// because grains may depend on it.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// A class cannot be instantiated or is incomplete. The message names the class and the reason.
    /// </exception>
    public Task AddClassesAsync() => _adding ??= AddAllAsync();

    async Task AddAllAsync()
    {
        foreach (var filter in services.GetServices<IIncomingGrainFilter>()) replicated.AddFilter(filter);
        foreach (var filter in services.GetServices<IOutgoingGrainFilter>()) replicated.AddFilter(filter);
        foreach (var kind in plain) replicated.RemoveBuiltIn(kind.Name);
        foreach (var (kind, type, options) in classes)
        {
            if (kind is not null) await AddAsync(kind, type, options);
        }

        // These come last, so that they never take a kind that the application has named.
        foreach (var registrations in classes.Where(c => c.Kind is null).GroupBy(c => c.Type))
            await AddUnnamedAsync(registrations.Key, [.. registrations]);
        foreach (var skipped in services.GetServices<SkippedClass>().Distinct())
        {
            if (skipped.IsMissing(replicated.Classes.Concat(_plainClasses.Values))) ReportNotHosted(skipped.Type, skipped.Reason);
        }

        if (replicated.ClassOf(TopicGrain.KindName) != typeof(TopicGrain) && ClassOf(TopicGrain.KindName) is { } topic) LogTopicsReplaced(topic);
        if (services.GetServices<KindsArgument>().Skip(1).Any(later => later.HasKinds)) LogKindsIgnored();
        foreach (var kind in replicated.Names) WarnOfSharedDbContext(kind);
    }

    /// <summary>An activation's calls share its services, and a DbContext allows only one operation at a time.</summary>
    void WarnOfSharedDbContext(string kind)
    {
        if (replicated.Find(kind) is not { HasOverlappingCalls: true } hosted) return;
        var injected = hosted.Class.GetConstructors().SelectMany(constructor => constructor.GetParameters(), (_, each) => each.ParameterType);
        if (injected.FirstOrDefault(IsDbContext) is { } context) LogSharedDbContext(hosted.Class, context);

        static bool IsDbContext(Type? type) =>
            type is not null && (type.FullName == "Microsoft.EntityFrameworkCore.DbContext" || IsDbContext(type.BaseType));
    }

    Type? ClassOf(string kind) => replicated.ClassOf(kind) ?? _plainClasses.GetValueOrDefault(kind);

    /// <summary>Adds a class under a kind. A class that has this kind already only receives the options.</summary>
    async Task AddAsync(string kind, Type type, GrainKindOptions? options)
    {
        try
        {
            if (ClassOf(kind) != type)
            {
                if (_plain.Exists(p => p.Name == kind))
                    throw new ArgumentException($"kind '{kind}' is registered already, for {ClassOf(kind)?.ToString() ?? "a plain virtual actor"}");
                var maker = new GrainMaker(services, type);
                if (type.IsAssignableTo(typeof(ReplicatedGrain))) await AddReplicatedAsync(kind, maker);
                else AddPlain(kind, type, maker);
            }

            if (options is null) return;
            if (!_options.TryAdd(kind, options) && _options[kind] != options)
                throw new ArgumentException("AddGrain was called twice with different options; put them into one GrainKindOptions");
            if (!_plainClasses.ContainsKey(kind)) replicated.Configure(kind, options);
            else if (options.Idle is { } idle) replicated.SetPlainIdle(kind, idle);
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            throw new InvalidOperationException($"{type} cannot be hosted as kind '{kind}': {e.Message}", e);
        }
    }

    /// <summary>
    /// Adds a class that has several interfaces and does not name its kind. It gets one kind, and so one state for each identity; calls through its
    /// other interfaces are redirected to that kind.
    /// </summary>
    async Task AddUnnamedAsync(Type type, List<GrainClass> registrations)
    {
        var kinds = GrainKindName.KindsOf(type).ToList();
        var named = replicated.Names.Concat(_plainClasses.Keys).FirstOrDefault(kind => ClassOf(kind) == type);
        var shared = classes.Where(c => c.Kind is null && c.Type != type)
            .SelectMany(c => GrainKindName.KindsOf(c.Type)).ToHashSet(StringComparer.Ordinal);
        var kind = named ?? kinds.Find(k => !shared.Contains(k) && replicated.WhyTaken(k) is null && !_plain.Exists(p => p.Name == k))
            ?? throw new InvalidOperationException(
                $"{type} cannot be hosted: the kinds of its interfaces ({string.Join(", ", kinds)}) are reserved or shared with other classes. "
                + "Add [Grain(\"kind\")] to the class.");
        foreach (var registration in registrations) await AddAsync(kind, type, registration.Options);
        if (named is not null || kinds.Count == 1) return;
        replicated.MarkInferred(kind);
        LogInferred(type, string.Join(", ", kinds), kind);
    }

    void ReportNotHosted(Type type, string reason)
    {
        LogNotHosted(reason);
        foreach (var contract in GrainKindName.AllInterfacesOf(type)) replicated.MarkNotHosted(contract.Kind, reason);
    }

    async Task AddReplicatedAsync(string kind, GrainMaker maker)
    {
        if (maker.IsSimple)
        {
            replicated.Add(kind, () => (ReplicatedGrain)maker.MakeSimple());
            return;
        }

        var first = Make();
        try
        {
            replicated.AddInspecting(kind, Make, () => first);
        }
        finally
        {
            await first.Lease!.DisposeAsync();
        }

        ReplicatedGrain Make()
        {
            var lease = maker.Make();
            var grain = (ReplicatedGrain)lease.Grain;
            lease.Name.Read = () => (grain.Kind, grain.Identity);
            grain.Lease = lease;
            grain.SharedServices = SharedServices;
            return grain;
        }
    }

    void AddPlain(string kind, Type type, GrainMaker maker)
    {
        if (replicated.ClassOf(kind) is { } other) throw new ArgumentException($"kind '{kind}' is registered already, for {other}");
        replicated.RemoveBuiltIn(kind);
        _plain.Add(new ClusterKind(kind, Props.FromProducer(() => new ScopedActor(maker))));
        _plainClasses[kind] = type;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Reason}")]
    partial void LogNotHosted(string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Class} implements several grain interfaces ({Kinds}). They share one state, which is stored "
        + "under kind '{Kind}'. Add a [Grain] attribute with that kind to the class, so that the kind does not change when its interfaces do.")]
    partial void LogInferred(Type @class, string kinds, string kind);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Class} replaces the built-in kind 'topic', so Publish and Subscribe do not work. "
        + "To use topics, give its interface another kind with a [Grain] attribute.")]
    partial void LogTopicsReplaced(Type @class);

    [LoggerMessage(Level = LogLevel.Warning, Message = "AddActorCluster was called more than once. Only the kinds of the first call are hosted; "
        + "register the others in that call or with AddGrain.")]
    partial void LogKindsIgnored();

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Class} shares the DbContext {Context} among calls that can overlap. " +
        "Inject an IDbContextFactory and create a context in each call, or set GrainKindOptions.ExclusiveReads and remove [Reentrant].")]
    partial void LogSharedDbContext(Type @class, Type context);
}

/// <summary>Records one call of <c>AddActorCluster</c>, and whether it was given kinds.</summary>
sealed record KindsArgument(bool HasKinds);
