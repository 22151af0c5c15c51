using System.Reflection;

namespace ActorCluster.Deployments;

/// <summary>Provides the default name and version of the application.</summary>
static class EntryAssembly
{
    public const int MaxLength = 128;

    const int CommitDigits = 40;
    const int ShownDigits = 8;

    public static string Name { get; } = Limit(Assembly.GetEntryAssembly()?.GetName().Name);

    /// <summary>Gets the informational version. The commit hash that the SDK appends is abbreviated.</summary>
    public static string Version { get; } =
        Limit(Abbreviate(Assembly.GetEntryAssembly()?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion));

    public static bool IsValid(string? text) => text is { Length: > 0 and <= MaxLength } && !text.Any(char.IsControl);

    static string? Abbreviate(string? version) =>
        version?.Split('+') is [var number, { Length: CommitDigits } commit] ? $"{number}+{commit[..ShownDigits]}" : version;

    static string Limit(string? text) => text?[..Math.Min(text.Length, MaxLength)] is { } start && IsValid(start) ? start : "unknown";
}
