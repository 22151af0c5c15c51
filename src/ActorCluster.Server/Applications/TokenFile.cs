using ActorCluster.Links.Access;
using ActorCluster.Raft;

namespace ActorCluster;

/// <summary>Follows the file with an application node's token. While the file is invalid, the last token stays in use. It is thread-safe.</summary>
sealed class TokenFile(string path) : IDisposable
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    volatile string? _token = Read(path).Token;
    volatile string? _problem;
    ITimer? _timer;

    public string? Token => _token;

    public NodeCondition Condition =>
        new("token_unreadable", _ => _problem is { } problem ? $"the last token stays in use, because {path} cannot be read: {problem}" : null);

    /// <summary>Returns what is wrong with the setting, or null.</summary>
    public static OptionProblem? Check(ActorClusterOptions options)
    {
        const string Field = nameof(options.ApplicationTokenFile);
        if (options.Storage || options.ApplicationTokenFile is not [_, ..] file) return null;
        if (!string.IsNullOrEmpty(options.ApplicationToken)) return new(Field, file, $"empty, because {nameof(options.ApplicationToken)} is set");
        return Read(file).Problem is { } problem ? new(Field, file, $"a file with one token ({problem})") : null;
    }

    /// <summary>Starts to poll the file. Kubernetes replaces a Secret through a symbolic link, which a file watcher misses.</summary>
    public void Follow(TimeProvider time, Action changed) => _timer = time.CreateTimer(_ => Reload(changed), null, Interval, Interval);

    public void Dispose() => _timer?.Dispose();

    void Reload(Action changed)
    {
        (var token, _problem) = Read(path);
        if (token is null || token == _token) return;
        _token = token;
        changed();
    }

    /// <summary>The problem never contains the file's text.</summary>
    static (string? Token, string? Problem) Read(string path)
    {
        // One more character shows that the text is too long, and the rest is for white space around it.
        var buffer = new char[Credential.MaxIssuedLength + 64];
        try
        {
            using var reader = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
            var token = new string(buffer, 0, reader.ReadBlock(buffer)).Trim();
            if (token.Length == 0) return (null, "the file is empty");
            var isToken = token.All(c => c is > ' ' and <= '~') && !Credential.Of(token).IsNone && !Presentation.IsDamaged(token);
            return isToken ? (token, null) : (null, "its text is not a valid token");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return (null, e.Message);
        }
    }
}
