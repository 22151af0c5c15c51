using System.Globalization;

namespace ActorCluster.Links.Access;

/// <summary>Reads the secrets of a cluster, one per line of a file. A node uses the first and accepts all, which allows rotation.</summary>
static class ClusterSecret
{
    const int MinLength = 32;

    /// <summary>A human-readable description of what the file must contain.</summary>
    public static readonly string Allowed = string.Create(
        CultureInfo.InvariantCulture,
        $"a file with a secret of {MinLength} to {Credential.MaxLength} characters that all nodes share, such as the output of openssl rand -hex 32");

    public static bool IsValid(string secret) => secret.Length is >= MinLength and <= Credential.MaxLength && secret.All(c => c is > ' ' and <= '~');

    /// <param name="path">The path of the file.</param>
    /// <param name="problem">What is wrong with the file, or null if it is valid. It never contains a secret.</param>
    public static IReadOnlyList<string> Read(string path, out string? problem)
    {
        problem = null;
        string[] lines;
        try
        {
            lines = [.. File.ReadLines(path).Select(line => line.Trim()).Where(line => line.Length > 0)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            problem = e.Message;
            return [];
        }

        if (lines.Length > 0 && lines.All(IsValid)) return lines;
        problem = lines.Length == 0 ? "the file is empty" : "a line of the file is not a valid secret";
        return [];
    }
}
