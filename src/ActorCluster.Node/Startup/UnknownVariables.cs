namespace ActorCluster.Node.Startup;

/// <summary>Finds environment variables that look like settings but that the node does not read.</summary>
static class UnknownVariables
{
    const string Prefix = "ACTORCLUSTER_";

    /// <summary>The variables of actorctl and the simulator, which a node may inherit from a shell.</summary>
    static readonly string[] OfTools = ["PROFILE", "VIA", "LEASE", "LOCK_TOKEN"];

    /// <summary>A node that ignored these would start with a behavior that its operator has turned off.</summary>
    static readonly string[] Removed = ["STRICT_JSON", "STRICT_LIFECYCLE"];

    /// <summary>Reports a probable misspelling of a setting as a problem. Any other name may be the operator's own, so it is a warning.</summary>
    public static void Check(IEnumerable<string> names, Func<string, string?> environment, List<string> problems, List<string> warnings)
    {
        foreach (var name in names.Where(name => name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)).Order(StringComparer.Ordinal))
        {
            var rest = name[Prefix.Length..];
            // A second underscore addresses the configuration section, which has its own check.
            if (rest.StartsWith('_') || environment(name)?.Trim() is not { Length: > 0 } value || IsRead(name, environment)) continue;
            if (IsOfTool(rest, value) || IsServiceLink(rest)) continue;
            if (Removed.Contains(rest, StringComparer.OrdinalIgnoreCase)) problems.Add($"The variable {name} is not a setting anymore; remove it.");
            else if (SettingNames.Suggest(rest) is { } meant) problems.Add($"The variable {name} is not a setting; did you mean {meant.Variable}?");
            else warnings.Add($"The variable {name} is not a setting and is ignored.");
        }
    }

    /// <summary>The names of variables are case-insensitive on Windows.</summary>
    static bool IsRead(string name, Func<string, string?> environment) => ActorClusterSettings.All.Any(setting =>
        setting.Variable.Equals(name, StringComparison.OrdinalIgnoreCase) && environment(setting.Variable) is not null);

    /// <summary><c>ACTORCLUSTER_TOKEN=true</c> and <c>ACTORCLUSTER_SEED=host:port</c> are misspelled settings.</summary>
    static bool IsOfTool(string name, string value) => name switch
    {
        "TOKEN" => ActorClusterSettings.FlagOf(value) is null,
        "SEED" => !value.Contains(':', StringComparison.Ordinal),
        _ => OfTools.Contains(name, StringComparer.Ordinal),
    };

    /// <summary>Matches the variables that Kubernetes sets for a service whose name begins with "actorcluster".</summary>
    static bool IsServiceLink(string name) => name.Split('_').Any(word => word is "SERVICE" or "PORT");
}
