using ActorCluster.Node.Startup;
using ActorCluster.Testing.Pages;

namespace ActorCluster.Repository.Tests.Reference;

/// <summary>Generates the page of all node settings. The ranges come from the validator that enforces them.</summary>
static class SettingsPage
{
    /// <summary>Numbers and times that are out of range for every setting that has a range.</summary>
    static readonly string[] Refused = ["-1", "1000h"];

    public static string Write() =>
        "Set these by name in the configuration section `ActorCluster`, or as environment variables such as `ActorCluster__Name`. "
            + "The standalone node also accepts each option below, and its variable, such as `ACTORCLUSTER_TLS_KEY` for `--tls-key`. "
        + "For precedence and guidance, see [operations](../guides/operations.md#settings).\n\n"
        + Markdown.Table(["name", "option", "value", "default", "meaning"], ActorClusterSettings.All.Select(Row))
        + "\nOnly the standalone node has these options:\n\n"
        + Markdown.Table(["option", "meaning"], Own().Select(option => new[] { $"`{option.Name} {option.HelpName}`", option.Description ?? "" }));

    static string[] Row(ActorClusterSetting setting) =>
        [
            Markdown.Code(setting.Field),
            Markdown.Code(setting.Option),
            Allowed(setting),
            setting.Default.Length > 0 ? setting.Default : "required",
            setting.Meaning,
        ];

    static string Allowed(ActorClusterSetting setting)
    {
        foreach (var text in Refused)
        {
            var options = new ActorClusterOptions();
            if (setting.Placeholder is not ("N" or "TIME") || !setting.Set(options, text)) continue;
            var problem = ActorClusterOptionsValidator.Check(options).SingleOrDefault(problem => problem.Field == setting.Field);
            return problem is null && setting.Placeholder == "TIME"
                ? "any duration"
                : problem!.Allowed.Replace("a duration from ", "", StringComparison.Ordinal).Split(", ")[^1];
        }

        return setting.Placeholder.Replace("|", ", ", StringComparison.Ordinal);
    }

    static IEnumerable<System.CommandLine.Option> Own()
    {
        var command = new NodeCommand();
        return [command.ConfigFile, command.Collector];
    }
}
