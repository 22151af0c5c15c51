using System.Text;

namespace ActorCluster.Node.Startup;

/// <summary>Loads the configuration file, and reports settings that are in a place where the node would ignore them.</summary>
static class ConfigurationFile
{
    const string DefaultPath = "appsettings.json";
    const string Section = ActorClusterOptions.Section;

    /// <param name="path">The value of <c>--config</c>, or null for the optional default file.</param>
    /// <param name="problems">Receives what is wrong.</param>
    public static IConfiguration Load(string? path, List<string> problems)
    {
        var name = path ?? DefaultPath;
        try
        {
            if (path is null && !File.Exists(name)) return new ConfigurationBuilder().Build();
            // The JSON provider would replace invalid bytes silently. So would a reader that finds a mark which its encoding lacks.
            var strict = new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);
            using var json = new MemoryStream(Encoding.UTF8.GetBytes(File.ReadAllText(name, strict)));
            var file = new ConfigurationBuilder().AddJsonStream(json).Build();
            problems.AddRange(Check(file, isExplicit: path is not null).Select(problem => $"{name}: {problem}"));
            return file;
        }
        catch (Exception e) when (
            e is IOException or FormatException or UnauthorizedAccessException or ArgumentException or System.Text.Json.JsonException)
        {
            problems.Add($"The configuration file '{name}' cannot be read: {(e is DecoderFallbackException ? "It is not valid UTF-8." : e.Message)}");
            return new ConfigurationBuilder().Build();
        }
    }

    /// <summary>The file may be shared with an application, so other top-level keys are allowed.</summary>
    static IEnumerable<string> Check(IConfiguration file, bool isExplicit)
    {
        var keys = file.GetChildren().ToArray();
        var section = Array.Find(keys, key => key.Key.Equals(Section, StringComparison.OrdinalIgnoreCase));
        if (section?.Value is { Length: > 0 }) yield return $"{Section} must be an object with settings";
        foreach (var key in keys.Where(key => key != section))
        {
            if (SettingNames.IsSimilar(key.Key, Section))
                yield return $"the section {key.Key} is misspelled; expected {Section}";
            else if (key.Key.StartsWith(Section, StringComparison.OrdinalIgnoreCase) && SettingNames.Find(key.Key[Section.Length..]) is { } joined)
                yield return $"{key.Key} is not a setting; write it as {Section}:{joined.Field}";
            else if (SettingNames.Find(key.Key) is { } setting && (key.Value ?? key["0"]) is not null)
                yield return $"{key.Key} is outside the section {Section}; move it to {Section}:{setting.Field}";
        }

        if (isExplicit && section is null && (keys.Length == 0 || !keys.All(IsForLibrary)))
            yield return $"the section {Section} is missing; the top-level keys are [{string.Join(", ", keys.Select(key => key.Key))}]";
    }

    static bool IsForLibrary(IConfigurationSection key) => key.Key.ToUpperInvariant() is "LOGGING" or "$SCHEMA" or ['O', 'T', 'E', 'L', '_', ..];
}
