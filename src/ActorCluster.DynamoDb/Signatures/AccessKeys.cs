namespace ActorCluster.DynamoDb.Signatures;

/// <summary>The access key IDs and secrets that may call the endpoint, read from a file with one pair per line.</summary>
sealed class AccessKeys
{
    readonly Dictionary<string, string> _secrets = new(StringComparer.Ordinal);

    AccessKeys()
    {
    }

    /// <summary>Reads a file. A line is an id and a secret with white space between. A word that begins with # starts a comment.</summary>
    /// <param name="path">The file.</param>
    /// <param name="problem">The error, which contains no secret, or null if the file is valid.</param>
    public static AccessKeys? Read(string path, out string? problem)
    {
        string[] lines;
        try
        {
            lines = File.ReadAllLines(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            problem = e.Message;
            return null;
        }

        var keys = new AccessKeys();
        for (var number = 0; number < lines.Length; number++)
        {
            var words = lines[number].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).TakeWhile(word => word[0] != '#').ToArray();
            if (words.Length == 0) continue;
            if (words.Length == 2 && keys._secrets.TryAdd(words[0], words[1])) continue;
            problem = $"line {number + 1} must contain a unique access key id and a secret";
            return null;
        }

        problem = keys._secrets.Count == 0 ? "it has no access key" : null;
        return problem is null ? keys : null;
    }

    internal string? SecretOf(string id) => _secrets.GetValueOrDefault(id);
}
