using System.CommandLine;

namespace ActorCluster.Node.Startup;

/// <summary>
/// The node's command line, with an option for each setting in <see cref="ActorClusterSettings"/>. All options are optional, because files and
/// environment variables can also supply the settings.
/// </summary>
public sealed class NodeCommand
{
    readonly Dictionary<string, Option<string?>> _options = new(StringComparer.Ordinal);

    public NodeCommand()
    {
        Root = new RootCommand(
            "Runs an ActorCluster node.\n\n"
            + "Every setting can also be specified as an environment variable (ACTORCLUSTER_NAME, ACTORCLUSTER_SNAPSHOT_ENTRIES, ...)\n"
            + "or in the section \"ActorCluster\" of appsettings.json. The command line overrides variables, which override the file.\n"
            + "Exit codes: 0 stopped cleanly, 1 failed, 2 settings missing or invalid (all are listed), 3 storage failed.");
        foreach (var setting in ActorClusterSettings.All)
        {
            var option = new Option<string?>(setting.Option) { Description = Describe(setting), HelpName = setting.Placeholder };
            _options.Add(setting.Field, option);
            Root.Options.Add(option);
        }

        ConfigFile =
            new Option<string?>("--config") { Description = "configuration file (default: appsettings.json, if it exists)", HelpName = "FILE" };
        Root.Options.Add(ConfigFile);
        Collector = new Option<string?>("--otlp")
        {
            Description = $"OpenTelemetry collector to send traces and metrics to (default: {Telemetry.CollectorVariable}, otherwise none)",
            HelpName = "http://HOST:4317",
        };
        Root.Options.Add(Collector);
    }

    public RootCommand Root { get; }

    public Option<string?> ConfigFile { get; }

    public Option<string?> Collector { get; }

    /// <summary>Returns a setting's value on the command line, or null if it is not specified.</summary>
    public string? Read(ParseResult parsed, ActorClusterSetting setting) => TextOf(parsed, _options[setting.Field]);

    /// <summary>Parses the arguments without response files, so that a value that begins with @ stays as it is.</summary>
    public ParseResult Parse(string[] args) => Root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });

    /// <summary>Returns the value of an option. Unlike <c>GetValue</c>, it does not throw if the option is repeated or has no value.</summary>
    internal static string? TextOf(ParseResult parsed, Option option) => parsed.GetResult(option) is { Tokens: [.., var last] } ? last.Value : null;

    static string Describe(ActorClusterSetting setting) =>
        setting.Default.Length == 0 ? setting.Meaning : $"{setting.Meaning} (default: {setting.Default})";
}
