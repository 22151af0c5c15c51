using System.CommandLine;

namespace ActorCluster.Node.Startup;

/// <summary>
/// The settings of this process, from the command line, the environment and a file, in that order of precedence. Environment variables can also use
/// the .NET configuration names (<c>ActorCluster__Name</c>), so that one set of variables works for both this process and an application.
/// </summary>
public sealed class NodeSettings
{
    NodeSettings(ActorClusterOptions options, IConfiguration configuration, IReadOnlyList<string> problems)
    {
        Options = options;
        Configuration = configuration;
        Problems = problems;
    }

    public ActorClusterOptions Options { get; }

    /// <summary>
    /// Gets the whole configuration file, overridden by the environment. Logging reads its section from it, and telemetry its variables.
    /// </summary>
    public IConfiguration Configuration { get; }

    /// <summary>Gets the collector to which traces and metrics are sent, or null if there is none.</summary>
    public Uri? Collector { get; private init; }

    /// <summary>Gets a human-readable line for each missing or invalid setting. The list is empty if the node can start.</summary>
    public IReadOnlyList<string> Problems { get; }

    /// <summary>Gets the findings that do not prevent the start.</summary>
    public IReadOnlyList<string> Warnings { get; private init; } = [];

    public static NodeSettings Read(NodeCommand command, ParseResult parsed, Func<string, string?> environment)
    {
        var problems = new List<string>(parsed.Errors.Select(e => e.Message));
        var file = new ConfigurationManager();
        file.AddConfiguration(ConfigurationFile.Load(NodeCommand.TextOf(parsed, command.ConfigFile), problems)).AddEnvironmentVariables();
        file.AddInMemoryCollection(LogLevels.Normalize(file, problems));
        var section = file.GetSection(ActorClusterOptions.Section);
        var older = Given(ActorClusterSettings.Find(nameof(ActorClusterOptions.LegacyKeyValueApi))!) == LegacyEnvironment.Name
            ? LegacyEnvironment.Read(environment, Environment.MachineName, problems)
            : null;
        var options = ActorClusterSettings.Read(
            setting =>
                Given(setting) is { } text && (older is null || text != LegacyEnvironment.Name) ? text : older?.GetValueOrDefault(setting.Field),
            out var wrong);
        problems.AddRange(wrong.Select(p => p.ToString()));
        problems.AddRange(ActorClusterSettings.UnknownIn(section).Select(p => p.ToString()));
        var warnings = new List<string>();
        var variables = Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(name => !options.Seeds.Contains($"env:{name}"));
        UnknownVariables.Check(variables, environment, problems, warnings);
        if (options.Http is null && !wrong.Any(p => p.Field == nameof(options.Http)))
            problems.Add(new OptionProblem(nameof(options.Http), null, "the host:port of the HTTP API, e.g. 127.0.0.1:8080").ToString());
        var collector = NodeCommand.TextOf(parsed, command.Collector) ?? NotEmpty(file[Telemetry.CollectorVariable]);
        return new NodeSettings(options, file, problems) { Collector = Telemetry.Read(collector, problems), Warnings = warnings };

        string? Given(ActorClusterSetting setting) =>
            command.Read(parsed, setting) ?? NotEmpty(environment(setting.Variable)) ?? ActorClusterSettings.TextOf(section, setting);
    }

    // Files of variables that were saved on Windows leave a carriage return at the end of each value.
    static string? NotEmpty(string? text) => string.IsNullOrWhiteSpace(text) ? null : text.Trim();
}
