using ActorCluster.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorCluster;

/// <summary>Reports what an application uses or configures although only a member of the cluster has it.</summary>
static partial class MemberFeatures
{
    /// <summary>Throws for the code that cannot run on an application node, and logs what has no effect there.</summary>
    /// <exception cref="ActorClusterOptionsException">The application has plain virtual actors.</exception>
    public static void Check(ActorClusterOptions options, ClusterNodeSetup setup, ILogger logger)
    {
        if (setup.PlainKinds.Count > 0)
        {
            var kinds = string.Join(", ", setup.PlainKinds.Select(kind => kind.Name));
            var allowed = $"true, because plain virtual actors run only on members; make these kinds in-memory grains instead: {kinds}";
            throw new ActorClusterOptionsException([new OptionProblem(nameof(options.Storage), "false", allowed)]);
        }

        if (SettingsOfStorage(options) is [_, ..] ignored) LogIgnored(logger, options.Name, string.Join(", ", ignored));
        if (FilteredBuiltIns(setup.Kinds) is [_, ..] unfiltered) LogUnfiltered(logger, options.Name, string.Join(", ", unfiltered));
    }

    /// <summary>Returns whether the application's node is an application node, and logs a consequence if it is.</summary>
    public static bool WarnIfApplicationNode(IServiceProvider services, string consequence)
    {
        if (services.GetRequiredService<IOptions<ActorClusterOptions>>().Value.Storage) return false;
        LogLimited(services.GetRequiredService<ILogger<ClusterNode>>(), consequence);
        return true;
    }

    public static InvalidOperationException Missing(string member) =>
        new($"ClusterNode.{member} needs a member of the cluster, but this is an application node (Storage = false). "
            + "Use ActorClusterClient to query or operate the storage nodes.");

    /// <summary>Returns the given settings that promise a service, a protection or a behavior. The others only tune a storage node.</summary>
    static string[] SettingsOfStorage(ActorClusterOptions options)
    {
        var defaults = new ActorClusterOptions();
        (string Name, bool IsGiven)[] settings =
        [
            (nameof(options.BackupTo), !string.IsNullOrEmpty(options.BackupTo)),
            (nameof(options.DynamoDb), !string.IsNullOrEmpty(options.DynamoDb)),
            (nameof(options.Issuer), !string.IsNullOrEmpty(options.Issuer)),
            (nameof(options.LegacyKeyValueApi), !string.IsNullOrEmpty(options.LegacyKeyValueApi)),
            (nameof(options.LegacyTableApi), !string.IsNullOrEmpty(options.LegacyTableApi)),
            (nameof(options.DataDirectory), !string.IsNullOrEmpty(options.DataDirectory)),
            (nameof(options.Listen), !string.IsNullOrEmpty(options.Listen)),
            (nameof(options.DeadLetterAfter), options.DeadLetterAfter != defaults.DeadLetterAfter),
            (nameof(options.DeploymentWait), options.DeploymentWait != defaults.DeploymentWait),
            (nameof(options.DeadLetterMegabytes), options.DeadLetterMegabytes != defaults.DeadLetterMegabytes),
            (nameof(options.BacklogMegabytes), options.BacklogMegabytes != defaults.BacklogMegabytes),
        ];
        return [.. settings.Where(setting => setting.IsGiven).Select(setting => setting.Name)];
    }

    static string[] FilteredBuiltIns(GrainKinds kinds) => [.. kinds.Names.Where(kind => kinds.IsBuiltIn(kind) && kinds.FiltersOf(kind).Length > 0)];

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Name} is an application node, so these settings have no effect; set them on the storage nodes: {Settings}")]
    static partial void LogIgnored(ILogger logger, string name, string settings);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Name} is an application node, so these built-in kinds run on the storage nodes, without its incoming filters: {Kinds}")]
    static partial void LogUnfiltered(ILogger logger, string name, string kinds);

    [LoggerMessage(Level = LogLevel.Warning, Message = "On an application node, {Consequence}. The storage nodes serve the cluster's APIs")]
    static partial void LogLimited(ILogger logger, string consequence);
}
