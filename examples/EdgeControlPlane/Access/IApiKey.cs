namespace EdgeControlPlane;

/// <summary>One API key, under its id.</summary>
public interface IApiKey : IGrain
{
    /// <summary>Makes the key, or gives it another secret in the place of those before. Only the hash is kept.</summary>
    /// <param name="request">The same for each attempt. Their secrets hold together, for the one that is answered need not be the last to arrive.</param>
    /// <param name="hash">Of the secret.</param>
    /// <param name="key">What it may do.</param>
    Task<ApiKeyInfo> Set(string request, string hash, NewApiKey key);

    /// <returns>Null: there is no such key.</returns>
    [ReadOnly]
    Task<KnownKey?> Find();

    /// <returns>Whether there was one.</returns>
    Task<bool> Revoke();

    /// <summary>Shows the key in the table of keys. The grain sends it to itself with each change.</summary>
    Task List(ApiKeyInfo? row);
}

public enum ApiRole
{
    Viewer,

    /// <summary>Registers nodes, and nothing else.</summary>
    Installer,

    /// <summary>Also makes and deploys functions of its projects, and routes to them.</summary>
    Developer,

    /// <summary>May do all.</summary>
    Operator,
}

/// <summary>POST /api/v1/keys.</summary>
/// <param name="Name">For people.</param>
/// <param name="Role">What it may do.</param>
/// <param name="Projects">Whose functions it may change; empty: all.</param>
/// <param name="PerMinute">Most requests that one node of the control plane takes.</param>
public sealed record NewApiKey(string Name, ApiRole Role = ApiRole.Viewer, IReadOnlyList<string>? Projects = null, int PerMinute = 600);

public sealed record ApiKeyInfo(string Id, string Name, ApiRole Role, IReadOnlyList<string> Projects, int PerMinute, DateTimeOffset CreatedAt);

/// <param name="Key">The whole key. It is not kept here and not shown again.</param>
/// <param name="Info">What is known of it.</param>
public sealed record MadeApiKey(string Key, ApiKeyInfo Info);

public sealed record KnownKey(string Hash, ApiKeyInfo Info)
{
    /// <summary>Of the secrets that other attempts of the same request drew.</summary>
    public IReadOnlyList<string> OtherHashes { get; init; } = [];

    public bool Has(Func<string, bool> hash) => hash(Hash) || OtherHashes.Any(hash);
}

public sealed record ApiKeyState
{
    public KnownKey? Known { get; set; }

    /// <summary>The last ones that made or rotated it, the oldest first.</summary>
    public List<string> Requests { get; init; } = [];

    /// <summary>For good: no late repeat of making or rotating it brings it back.</summary>
    public bool IsRevoked { get; set; }
}

public sealed class ApiKeyGrain(Table<ApiKeyInfo> keys) : Grain<ApiKeyState>, IApiKey
{
    const int MaxKept = 16;

    public Task<ApiKeyInfo> Set(string request, string hash, NewApiKey key)
    {
        if (State.IsRevoked) throw new GrainRefusedException($"key {Identity} was revoked");
        if (State.Requests.Contains(request)) return Task.FromResult(Repeat(request, hash));
        State.Requests.Add(request);
        if (State.Requests.Count > MaxKept) State.Requests.RemoveAt(0);
        State.Known = new KnownKey(hash, new ApiKeyInfo(Identity, key.Name, key.Role, key.Projects ?? [], key.PerMinute, Now));
        Send(me => me.ApiKey(Identity).List(State.Known.Info));
        return Task.FromResult(State.Known.Info);
    }

    public Task<KnownKey?> Find() => Task.FromResult(State.Known);

    public Task<bool> Revoke()
    {
        if (State.Known is null) return Task.FromResult(false);
        Send(me => me.ApiKey(Identity).List(null));
        State = new ApiKeyState { IsRevoked = true };
        return Task.FromResult(true);
    }

    public Task List(ApiKeyInfo? row) => keys.ShowAsync(Identity, row);

    ApiKeyInfo Repeat(string request, string hash)
    {
        if (request != State.Requests[^1]) throw new GrainRefusedException($"key {Identity} was rotated since");
        if (State.Known!.OtherHashes.Count == MaxKept) throw new GrainRefusedException($"the request was repeated {MaxKept} times: rotate key {Identity}");
        State.Known = State.Known with { OtherHashes = [.. State.Known.OtherHashes, hash] };
        return State.Known.Info;
    }
}
