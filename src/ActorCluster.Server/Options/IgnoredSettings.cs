using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace ActorCluster;

/// <summary>
/// The flags and variables of the standalone node that an application was started with. They are reported but never applied, because they may
/// belong to the application or to actorctl. Their values are not reported, because they may be secrets.
/// </summary>
sealed partial class IgnoredSettings
{
    /// <summary>The settings that protect a node.</summary>
    static readonly string[] Protections =
        ["Tokens", "ClusterSecret", "DynamoDbKeys", "TlsCertificate", "TlsKey", "TlsAuthority", "TlsMemberName", "HttpTls", "BackupKey"];

    /// <summary>The settings whose variables actorctl reads, so that an application may inherit them from a shell.</summary>
    static readonly string[] OfActorCtl = ["Seeds", "TlsCertificate", "TlsKey", "TlsAuthority", "TlsMemberName"];

    /// <summary>The settings whose flags an application may have for its own purposes.</summary>
    static readonly string[] Ordinary =
    [
        "Name", "Listen", "Advertise", "Http", "DynamoDb", "AllowedOrigins", "Issuer", "IssuerAudience", "Roles", "Zone", "Seeds", "Expect",
        "DataDirectory", "CacheMegabytes", "SyncInterval", "GracePeriod", "Removal", "Tick", "ProbeInterval", "Quarantine", "Metrics",
        "RequestTimeout", "ShutdownTimeout", "OnStop", "StopDelay", "Application", "ApplicationVersion", "Storage", "ApplicationToken",
        "Insecure",
    ];

    readonly List<(string Field, string Advice)> _found = [];

    /// <param name="root">The application's whole configuration.</param>
    /// <param name="section">The section from which the node reads its settings.</param>
    /// <param name="options">The settings that are in effect.</param>
    public IgnoredSettings(IConfiguration root, ActorClusterSection section, ActorClusterOptions options)
    {
        foreach (var setting in ActorClusterSettings.All.Where(setting => !section.Has(setting)))
        {
            var given = Spellings(setting).Where(name => root[name.TrimStart('-')] is { Length: > 0 } text && WouldChange(options, setting, text));
            if (given.FirstOrDefault() is { } spelling)
                _found.Add((setting.Field, $"{section.KeyOf(setting.Field)} instead of {spelling}"));
        }
    }

    /// <summary>Gets the health warning, or null if no ignored setting would protect the node.</summary>
    public string? Unprotected => _found.Where(found => Protections.Contains(found.Field)).Select(found => found.Advice).ToArray() is [_, ..] advice
        ? $"the node runs without a protection that was requested outside its configuration section; set {string.Join(", ", advice)}"
        : null;

    public void Log(ILogger logger)
    {
        if (_found.Count > 0) LogIgnored(logger, string.Join(", ", _found.Select(found => found.Advice)));
    }

    /// <summary>Returns the names outside the section that are unlikely to mean anything but this setting.</summary>
    static IEnumerable<string> Spellings(ActorClusterSetting setting)
    {
        if (!OfActorCtl.Contains(setting.Field)) yield return setting.Variable;
        if (Ordinary.Contains(setting.Field)) yield break;
        yield return setting.Option;
        // A key such as TlsCertificate may configure the application's own server.
        if (!setting.Field.StartsWith("Tls", StringComparison.Ordinal)) yield return setting.Field;
    }

    /// <summary>Returns whether the setting still has its default, and the text is a valid value that differs from it.</summary>
    static bool WouldChange(ActorClusterOptions options, ActorClusterSetting setting, string text)
    {
        var probe = new ActorClusterOptions();
        return IsSame() && setting.Set(probe, text.Trim()) && !IsSame();

        bool IsSame() => Equals(ValueOf(probe, setting), ValueOf(options, setting));
    }

    static object? ValueOf(ActorClusterOptions options, ActorClusterSetting setting) =>
        typeof(ActorClusterOptions).GetProperty(setting.Field)!.GetValue(options) switch
        {
            IEnumerable<string> list => string.Join(',', list),
            var value => value,
        };

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "An application ignores the flags and variables of the standalone node. In its configuration, set {Settings}. "
            + "Write a key as --Section:Key=VALUE on the command line, or as Section__Key in the environment")]
    static partial void LogIgnored(ILogger logger, string settings);
}
