namespace EdgeControlPlane;

/// <summary>Finds settings that would be ignored or crash the start. A misspelled <c>Access:OperatorKey</c> would leave the API open.</summary>
static class SettingsCheck
{
    /// <summary>The exit code for wrong settings, which the cluster's own settings also use.</summary>
    public const int ExitCode = 2;

    public static List<string> ProblemsOf(IConfiguration settings)
    {
        var problems = new List<string>();
        Read<AccessOptions>("Access");
        if (Read<NoticeOptions>("Notices")?.Mqtt is { } broker && !MqttBroker.IsAddress(broker))
            problems.Add($"Notices:Mqtt must be {MqttBroker.AddressFormat}");
        if (Read<ArtifactOptions>("Artifacts")?.S3 is { } s3 && s3 != new S3Options()
            && s3 is not { Endpoint: { IsAbsoluteUri: true, Scheme: "http" or "https" }, AccessKey.Length: > 0, SecretKey.Length: > 0 })
            problems.Add("Artifacts:S3 needs an Endpoint that begins with http:// or https://, an AccessKey and a SecretKey");
        problems.AddRange(
            from level in settings.GetSection("Logging:LogLevel").GetChildren()
            where !string.IsNullOrEmpty(level.Value) && !Enum.TryParse<LogLevel>(level.Value, ignoreCase: true, out _)
            select $"{level.Path} is \"{level.Value}\"; expected one of {string.Join(", ", Enum.GetNames<LogLevel>())}");
        return problems;

        T? Read<T>(string section)
            where T : class
        {
            try
            {
                return settings.GetSection(section).Get<T>(binder => binder.ErrorOnUnknownConfiguration = true);
            }
            catch (InvalidOperationException e)
            {
                problems.Add($"The section {section} has an unknown or invalid setting: {e.Message}");
                return null;
            }
        }
    }

    sealed class ArtifactOptions
    {
        public S3Options? S3 { get; set; }
    }
}
