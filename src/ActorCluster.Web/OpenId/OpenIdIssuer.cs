using System.Collections.Concurrent;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Proto.Remote;

namespace ActorCluster.Web.OpenId;

/// <summary>
/// Authenticates callers with tokens from an OpenID Connect issuer. The signing keys are fetched every hour, and when a token names an unknown key;
/// cached keys remain valid while the issuer is unreachable. A token is validated once and cached until it expires.
/// </summary>
sealed partial class OpenIdIssuer : ITokenIssuer, IDisposable
{
    static readonly TimeSpan RenewEvery = TimeSpan.FromHours(1);

    /// <summary>The minimum interval between key fetches, regardless of what callers send.</summary>
    static readonly TimeSpan MinRefreshInterval = TimeSpan.FromSeconds(5);

    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The maximum time for which a token is cached. A token that is valid for longer is then validated again.</summary>
    static readonly TimeSpan LongestEntry = TimeSpan.FromDays(1);

    readonly ConcurrentDictionary<Credential, CachedCaller> _known = new();
    readonly Lock _gate = new();
    readonly TimeProvider _time;
    readonly ILogger _log;
    readonly ITimer _renewal;
    volatile OpenIdConnectConfiguration? _metadata;
    volatile string? _problem;
    Task _asking = Task.CompletedTask;
    long _asked;
    bool _hasAsked;

    public OpenIdIssuer(OpenIdSettings settings, TimeProvider time, ILogger log)
    {
        (Settings, _time, _log) = (settings, time, log);
        _renewal = time.CreateTimer(static issuer => _ = ((OpenIdIssuer)issuer!).RefreshAsync(), this, TimeSpan.Zero, RenewEvery);
    }

    internal OpenIdSettings Settings { get; }

    /// <summary>Gets the HTTP client for the issuer. It does not follow redirects.</summary>
    internal HttpClient Http { get; } = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        MaxConnectionsPerServer = 4,
        PooledConnectionLifetime = RenewEvery,
        ConnectCallback = static (to, ct) => HostConnector.ConnectAsync(to.DnsEndPoint.Host, to.DnsEndPoint.Port, TimeProvider.System, ct),
    })
    { Timeout = RequestTimeout, MaxResponseContentBufferSize = WebLimits.IssuerResponseBytes };

    public ValueTask PrepareAsync(Credential credential)
    {
        if (_known.ContainsKey(credential)) return ValueTask.CompletedTask;
        if (_metadata is null) return new ValueTask(RefreshAsync());
        return UserToken.KeyNamedIn(credential.Issued!) is { } key && !HasKey(key) ? new ValueTask(RefreshAsync()) : ValueTask.CompletedTask;
    }

    public Admission Enter(Credential credential)
    {
        var now = _time.GetUtcNow();
        if (_metadata is not { } metadata)
            return Refuse(ErrorCode.IssuerAway, $"{Settings.Issuer} is unreachable, so its tokens cannot be validated");
        if (_known.TryGetValue(credential, out var known) && now < known.Until && (known.KeyId.Length == 0 || HasKey(known.KeyId)))
            return new(known.Caller, null);
        _known.TryRemove(credential, out _);
        if (UserToken.Read(credential.Issued!, Settings, metadata.SigningKeys, now, out var problem) is not { } token)
            return Refuse(ErrorCode.UnknownCaller, $"invalid token: {problem}");
        if (token.Rights is not { } rights)
            return Refuse(ErrorCode.Refused, $"'{token.Name}' has no permissions: no value of the claim '{Settings.RoleClaim}' is mapped to a role");
        var left = token.Expires - now;
        var until = left < LongestEntry ? left : LongestEntry;
        // The timer ends this admission and cancels the streams that were opened with the token.
        var ended = new CancellationTokenSource(until, _time);
        var caller = new Caller(token.Name, rights.Role, rights.Limits, ended.Token) { Principal = token.Principal };
        var person = new CachedCaller(caller, token.KeyId, now + until);
        if (_known.Count >= WebLimits.CachedTokens) _known.Clear();
        _known[credential] = person;
        return new(person.Caller, null);
    }

    /// <summary>Returns the issuer's metadata with its sign-in endpoints, or null if the issuer is unreachable.</summary>
    internal async ValueTask<OpenIdConnectConfiguration?> FindAsync()
    {
        if (_metadata is null) await RefreshAsync().ConfigureAwait(false);
        return _metadata;
    }

    /// <summary>Validates a token from a sign-in. It first reloads the issuer's keys if the token names an unknown one.</summary>
    internal async ValueTask<(UserToken? Token, string? Problem)> ReadAsync(string token)
    {
        if (UserToken.KeyNamedIn(token) is { } key && !HasKey(key)) await RefreshAsync().ConfigureAwait(false);
        if (_metadata is not { } metadata) return (null, "its issuer does not respond");
        return (UserToken.Read(token, Settings, metadata.SigningKeys, _time.GetUtcNow(), out var problem), problem);
    }

    /// <summary>Returns why the issuer's keys could not be fetched, or null. After a failure it also retries in the background.</summary>
    public string? CheckKeys()
    {
        if (_problem is not { } problem) return null;
        _ = RefreshAsync();
        return $"the keys of the OpenID Connect issuer {Settings.Issuer} cannot be fetched, so its tokens may be rejected: {problem}";
    }

    public void Dispose()
    {
        _renewal.Dispose();
        Http.Dispose();
    }

    bool HasKey(string id) => _metadata?.SigningKeys.Any(key => key.KeyId == id) == true;

    /// <summary>
    /// Refreshes the metadata. Concurrent callers share one request. The library's <c>ConfigurationManager</c> cannot replace this: it hides a
    /// failure once it has keys, and in some versions it refreshes in the background, so the first token with a new key would be rejected.
    /// </summary>
    Task RefreshAsync()
    {
        lock (_gate)
        {
            if (!_asking.IsCompleted || (_hasAsked && _time.GetElapsedTime(_asked) < MinRefreshInterval)) return _asking;
            (_hasAsked, _asked) = (true, _time.GetTimestamp());
            return _asking = RenewAsync();
        }
    }

    async Task RenewAsync()
    {
        try
        {
            _metadata = await new IssuerDiscovery(Http).ReadAsync(Settings.Issuer, default).ConfigureAwait(false);
            _problem = null;
        }
        catch (Exception e)
        {
            var effect = _metadata is null ? "its tokens are rejected" : "its previous keys stay in use";
            if (_problem is null) LogAway(Settings.Issuer, e.Message, effect);
            _problem = e.Message;
        }
    }

    static Admission Refuse(ErrorCode code, string why) => new(null, Failures.NotExecuted(code, why));

    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to fetch the signing keys of the issuer {Issuer} ({Problem}): {Effect}")]
    partial void LogAway(string issuer, string problem, string effect);

    sealed record CachedCaller(Caller Caller, string KeyId, DateTimeOffset Until);
}
