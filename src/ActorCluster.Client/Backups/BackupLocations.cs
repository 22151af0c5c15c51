using System.Text.RegularExpressions;

namespace ActorCluster.Client.Backups;

/// <summary>Recognizes the locations that would become a local folder although their author meant something else.</summary>
static partial class BackupLocations
{
    static readonly string[] Switches = ["none", "null", "nil", "false", "true", "no", "yes", "off", "on", "disabled", "enabled", "undefined", "-"];

    /// <summary>Returns what is wrong with a location, or null. A prefix such as <c>./</c> shows that an unusual name is meant as a folder.</summary>
    public static string? FindMistake(string location)
    {
        if (Placeholder().IsMatch(CloudPlaces.WithoutSecrets(location))) return "it contains a variable that was not expanded";
        if (CloudPlaces.IsCloud(location)) return null;
        if (location.AsSpan().Trim().Length != location.Length || location is ['"' or '\'', ..]) return "it has spaces or quotes around it";
        if (Switches.Contains(location, StringComparer.OrdinalIgnoreCase)) return $"for a folder with this name, write ./{location}";
        if (location is ['~', ..]) return "only a shell expands ~";
        if (location is ['\\', '\\', ..] or [_, ':', '\\' or '/', ..] && !OperatingSystem.IsWindows()) return "it is a Windows path; mount the share";
        return Scheme().IsMatch(location) ? "a URL needs :// after its scheme, and a remote folder must be mounted" : null;
    }

    [GeneratedRegex(@"\$[{(]|(^|/)\$\w|\{\{|%[A-Za-z_]\w{2,}%|^<.*>$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"^(\w[\w.@+-]+:|(s3|https?)//)", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Scheme();
}
