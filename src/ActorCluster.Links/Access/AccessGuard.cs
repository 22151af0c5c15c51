using System.Net;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Links.Access;

/// <summary>The result of authenticating a request.</summary>
/// <param name="Caller">The authenticated caller.</param>
/// <param name="Failure">The reason why the caller was rejected, or null if it was admitted.</param>
readonly record struct Admission(Caller? Caller, Failure? Failure)
{
    /// <summary>Returns the failure if the caller was rejected or lacks a right; otherwise, null.</summary>
    public Failure? Refusal(in AccessRight right) => Failure ?? Caller!.Refusal(right);
}

/// <summary>
/// Authenticates callers on every endpoint of a node that requires tokens. It reads the cluster's tokens from the member table and makes no remote
/// calls. Thread-safe.
/// </summary>
/// <param name="secrets">The cluster's secrets. A caller that has one is an operator, and the <see cref="SecretTokens"/> have their roles.</param>
/// <param name="isMember">Returns whether a certificate belongs to a node. A caller that has one is an operator.</param>
/// <param name="time">The clock for token expiry.</param>
/// <param name="issuer">An external issuer whose tokens are also accepted, or null.</param>
sealed class AccessGuard(
    IReadOnlyCollection<string> secrets, Func<X509Certificate2, bool> isMember, TimeProvider time, ITokenIssuer? issuer = null) : IDisposable
{
    static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);
    static readonly Caller OfSecret = new("the cluster's secret", AccessRole.Operator);
    static readonly Caller OfMember = new("a node's certificate", AccessRole.Operator);
    static readonly Caller OfAnybody = new("", AccessRole.Operator) { Principal = Principals.None };

    readonly Dictionary<Credential, Caller> _ofSecrets = CallersOf(secrets);
    readonly Lock _gate = new();
    ITimer? _expiry;
    volatile TokenTable? _table;
    volatile bool _isClosed;

    /// <summary>Gets whether the node serves callers without a valid token unless the cluster is closed.</summary>
    internal bool IsInsecure { get; init; }

    /// <summary>Gets or sets whether the cluster has committed that all members require tokens. Set it before <see cref="Learn"/>.</summary>
    internal bool IsClosed { get => _isClosed; set => _isClosed = value; }

    /// <summary>Gets whether a caller without a valid token has full access.</summary>
    internal bool IsOpen => IsInsecure && !IsClosed;

    internal AnonymousCallers Anonymous { get; } = new(time);

    /// <summary>Gets a value that indicates whether an external token issuer is configured.</summary>
    public bool HasIssuer => issuer is not null;

    /// <summary>
    /// Fetches from the token's issuer what authentication needs, because that never waits. Completes immediately for tokens that need no
    /// fetch.
    /// </summary>
    public ValueTask PrepareAsync(Credential credential) => issuer is null || credential.Issued is null
        ? ValueTask.CompletedTask
        : issuer.PrepareAsync(credential);

    /// <summary>Authenticates a request.</summary>
    /// <param name="credential">The request's credential.</param>
    /// <param name="certificate">The connection's certificate, already validated by TLS.</param>
    /// <param name="from">The caller's address, which an open node lists if the caller has no valid token.</param>
    public Admission Enter(Credential credential, X509Certificate2? certificate = null, EndPoint? from = null) =>
        Admit(credential, certificate, (from as IPEndPoint)?.Address);

    /// <summary>Authenticates an HTTP request.</summary>
    internal Admission Enter(Credential credential, ConnectionInfo connection) =>
        Admit(credential, credential.IsNone ? connection.ClientCertificate : null, IsInsecure ? connection.RemoteIpAddress : null);

    /// <summary>Updates the tokens from the latest member table. Must not block.</summary>
    public void Learn(AccessList? list)
    {
        lock (_gate)
        {
            if (_table is { } known && ReferenceEquals(known.List, list)) return;
            _table = TokenTable.Of(list, _table);
            WaitForExpiry();
        }
    }

    /// <summary>Returns the tokens that were used since the last call.</summary>
    public IReadOnlyList<TokenUse> NewUses() => _table?.NewUses() ?? [];

    public void Dispose() => _expiry?.Dispose();

    Admission Admit(Credential credential, X509Certificate2? certificate, IPAddress? from)
    {
        var admission = Authenticate(credential, certificate);
        if (admission.Failure is not { Code: ErrorCode.UnknownCaller } || !IsOpen) return admission;
        if (from is not null) Anonymous.Add(from);
        return new(OfAnybody, null);
    }

    Admission Authenticate(Credential credential, X509Certificate2? certificate)
    {
        if (_ofSecrets.TryGetValue(credential, out var caller)) return new(caller, null);
        if (certificate is not null && credential.IsNone && isMember(certificate)) return new(OfMember, null);
        if (issuer is not null && credential.Issued is not null) return issuer.Enter(credential);
        if (_table is not { } table) return Refuse(ErrorCode.NotAMember, "this node cannot verify tokens until it has joined the cluster");
        if (credential.IsNone) return Refuse(ErrorCode.UnknownCaller, "a token is required (docs/guides/security.md)");
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        return table.Find(credential, now) switch
        {
            null => Refuse(ErrorCode.UnknownCaller, "unknown token: it was revoked, rotated, or never issued"),
            var (expired, _) when expired.IsExpired(now) => Refuse(ErrorCode.UnknownCaller, $"the token '{expired.Token.Name}' has expired"),
            var (token, isOld) => token.Enter(now, isOld),
        };
    }

    static Dictionary<Credential, Caller> CallersOf(IEnumerable<string> secrets)
    {
        var callers = new Dictionary<Credential, Caller>();
        foreach (var secret in secrets)
        {
            callers[Credential.Of(secret)] = OfSecret;
            foreach (var role in SecretTokens.Roles)
            {
                callers[Credential.Of(SecretTokens.Of(secret, role))] =
                    role == AccessRole.Operator ? OfSecret : new Caller($"the secret's {SecretTokens.NameOf(role)} token", role);
            }
        }

        return callers;
    }

    /// <summary>Ends the operations of expired tokens and schedules the next expiry.</summary>
    void WaitForExpiry()
    {
        if (_table!.EndExpired(time.GetUtcNow().ToUnixTimeMilliseconds()) is not { } next) return;
        var wait = next < LongestWait ? next : LongestWait;
        _expiry ??= time.CreateTimer(static guard => ((AccessGuard)guard!).OnTimer(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _expiry.Change(wait, Timeout.InfiniteTimeSpan);
    }

    void OnTimer()
    {
        lock (_gate) WaitForExpiry();
    }

    static Admission Refuse(ErrorCode code, string why) => new(null, Failures.NotExecuted(code, why));
}
