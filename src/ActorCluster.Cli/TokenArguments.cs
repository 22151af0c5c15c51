using System.CommandLine;

namespace ActorCluster.Cli;

/// <summary>The token that a command authenticates with. It cannot be passed on the command line, which every user of the machine can read.</summary>
sealed class TokenArguments(Func<string, string?> environment)
{
    const string Variable = "ACTORCLUSTER_TOKEN";

    public Option<string?> File { get; } = new("--token-file")
    {
        Description = $"file with your token, or with the cluster's secret (default: the token in {Variable})",
        HelpName = "FILE",
        Recursive = true,
    };

    /// <summary>Returns the token, or null if none is given.</summary>
    /// <exception cref="IOException">The file cannot be read or is empty.</exception>
    /// <exception cref="FormatException">The text cannot be a token. The message does not contain it.</exception>
    public string? Of(ParseResult parsed)
    {
        var text = parsed.GetValue(File) is { } path ? ReadFile(path) : environment(Variable);
        if (text?.Trim() is not { Length: > 0 } token) return null;
        return token.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? throw new FormatException(
                "The token contains characters that are not printable ASCII. Save it as one line of UTF-8, and pass the file with --token-file.")
            : token;
    }

    /// <summary>Returns the first line of a token file that is not blank.</summary>
    /// <exception cref="IOException">The file cannot be read or is empty.</exception>
    public static string ReadFile(string path)
    {
        if (!Path.Exists(path) && LooksLikeToken(path))
            throw new FileNotFoundException($"The token file does not exist, and its name looks like a token. Pass a file, or set {Variable}.");
        return System.IO.File.ReadLines(path).FirstOrDefault(line => !string.IsNullOrWhiteSpace(line))
            ?? throw new IOException($"The token file {path} is empty.");
    }

    static bool LooksLikeToken(string path) => Path.GetFileName(path) is var name
        && (name.StartsWith("actk_", StringComparison.Ordinal) || name.StartsWith("eyJ", StringComparison.Ordinal) || name.Length >= 32);
}
