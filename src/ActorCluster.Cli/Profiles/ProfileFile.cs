using System.Text;
using System.Text.Json;
using ActorCluster.Cli.Rendering;
using ActorCluster.Tables.Calls;

namespace ActorCluster.Cli.Profiles;

/// <summary>The user's profiles, in one file that only that user may read.</summary>
sealed class ProfileFile(string path)
{
    const int LongestName = 64;

    static readonly JsonSerializerOptions Strict = new() { AllowDuplicateProperties = false };

    public string Path => path;

    /// <summary>
    /// Returns the file in the user's configuration directory, ~/.config/actorctl or %APPDATA%\actorctl, unless <c>ACTORCTL_PROFILES</c> names
    /// another file.
    /// </summary>
    public static ProfileFile Of(Func<string, string?> environment) =>
        new(environment("ACTORCTL_PROFILES") is { Length: > 0 } file ? System.IO.Path.GetFullPath(file) : System.IO.Path.Combine(
        Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify),
        "actorctl",
        "profiles.json"));

    /// <summary>Returns all profiles, ordered by name.</summary>
    /// <exception cref="ArgumentException">The file is malformed.</exception>
    public IReadOnlyList<Profile> Read()
    {
        if (!File.Exists(path)) return [];
        try
        {
            var json = File.ReadAllText(path, ImportText.Utf8);
            var found = JsonSerializer.Deserialize<SortedDictionary<string, Dictionary<string, string>>>(json, Strict) ?? [];
            foreach (var (name, settings) in found)
            {
                if (settings is null || settings.Values.Any(value => value is null))
                    throw new ArgumentException($"profile {name} in {path} is null or has a null setting");
                if (settings.Keys.FirstOrDefault(key => !Profile.Known.Contains(key, StringComparer.Ordinal)) is { } unknown)
                    throw new ArgumentException(
                        $"profile {name} in {path} has the unknown setting '{unknown}'; expected one of {string.Join(", ", Profile.Known)}");
            }

            return [.. found.Select(p => new Profile(p.Key, p.Value))];
        }
        catch (DecoderFallbackException e)
        {
            throw new ArgumentException($"{path} cannot be decoded; save it as UTF-8. {e.Message}", e);
        }
        catch (JsonException e)
        {
            throw new ArgumentException($"{path} is not a valid JSON object of profiles and their settings: {e.Message}", e);
        }
    }

    /// <exception cref="ArgumentException">No profile has this name.</exception>
    public Profile Find(string name)
    {
        var all = Read();
        return all.FirstOrDefault(p => p.Name == name)
            ?? throw new ArgumentException($"there is no profile '{name}' in {path}; " + (all.Count == 0
                ? "create one with actorctl profile set"
                : $"available profiles: {string.Join(", ", all.Select(p => p.Name))}"));
    }

    /// <summary>Adds a profile, replacing any profile with the same name.</summary>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public void Set(Profile profile)
    {
        if (profile.Name.Length is 0 or > LongestName || !profile.Name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
            throw new ArgumentException($"invalid profile name; expected 1 to {LongestName} letters, digits, '-', '_' and '.'");
        Write([.. Read().Where(p => p.Name != profile.Name), profile]);
    }

    /// <returns>Whether the profile existed.</returns>
    public bool Remove(string name)
    {
        var all = Read();
        var left = all.Where(p => p.Name != name).ToArray();
        if (left.Length < all.Count) Write(left);
        return left.Length < all.Count;
    }

    /// <summary>Replaces the file atomically.</summary>
    void Write(IEnumerable<Profile> profiles)
    {
        Directory.CreateDirectory(System.IO.Path.GetDirectoryName(path)!);
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var next = $"{path}.{Environment.ProcessId}";
        using (var writer = new StreamWriter(next, options))
            writer.Write(JsonText.Of(new SortedDictionary<string, IReadOnlyDictionary<string, string>>(
                profiles.ToDictionary(p => p.Name, p => p.Settings),
                StringComparer.Ordinal)));
        File.Move(next, path, overwrite: true);
    }
}
