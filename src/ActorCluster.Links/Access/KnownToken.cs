using System.Threading.RateLimiting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;

namespace ActorCluster.Links.Access;

/// <summary>A token's state on this node: its rate limiter and its last use. Thread-safe.</summary>
sealed class KnownToken
{
    readonly CancellationTokenSource _ended = new();
    readonly CancellationTokenSource _oldEnded;
    readonly TokenBucketRateLimiter? _rate;
    long _usedMs;
    long _toldMs;

    /// <param name="token">The token.</param>
    /// <param name="rotated">The token before a rotation that keeps its secret valid, or null. Its operations continue under the old secret.</param>
    public KnownToken(Token token, KnownToken? rotated)
    {
        _oldEnded = rotated?._ended ?? new();
        Token = token;
        Caller = new Caller(token.Name, token.Role, token.Limits, _ended.Token);
        OldCaller = new Caller(token.Name, token.Role, token.Limits, _oldEnded.Token);
        if (token.Requests == 0) return;
        _rate = new TokenBucketRateLimiter(new()
        {
            TokenLimit = (int)token.Requests,
            TokensPerPeriod = 1,
            ReplenishmentPeriod = TimeSpan.FromMilliseconds(token.PerMs) / token.Requests,
            AutoReplenishment = false,
            QueueLimit = 0,
        });
    }

    public Token Token { get; }

    public Caller Caller { get; }

    /// <summary>The caller for the token's previous secret, which stays valid for a limited time after a rotation.</summary>
    public Caller OldCaller { get; }

    public bool IsExpired(long nowMs) => Token.ExpiresMs != 0 && (ulong)nowMs >= Token.ExpiresMs;

    /// <summary>Returns whether a token is this one after a rotation that keeps this secret valid.</summary>
    public bool ContinuesIn(Token next) => next.OldUntilMs > 0 && next.OldHash.Equals(Token.Hash);

    /// <summary>Admits a request, subject to the rate limit.</summary>
    /// <param name="nowMs">The current time.</param>
    /// <param name="isOld">Whether the request uses the secret from before the last rotation.</param>
    public Admission Enter(long nowMs, bool isOld)
    {
        var caller = isOld ? OldCaller : Caller;
        Volatile.Write(ref _usedMs, nowMs);
        if (_rate is null) return new Admission(caller, null);
        _rate.TryReplenish();
        using var lease = _rate.AttemptAcquire();
        if (lease.IsAcquired) return new Admission(caller, null);
        var wait = lease.TryGetMetadata(MetadataName.RetryAfter, out var after) ? after : _rate.ReplenishmentPeriod;
        var failure = Failures.NotExecuted(ErrorCode.TooManyRequests, $"'{Token.Name}' has exceeded its rate limit of {RateText.Of(Token)} per node");
        failure.RetryAfterMs = (ulong)Math.Max(1, wait.TotalMilliseconds);
        return new Admission(null, failure);
    }

    /// <summary>Returns the token's last use, or null if it has not been used since the previous call.</summary>
    public TokenUse? NewUse()
    {
        var used = Volatile.Read(ref _usedMs);
        if (used == Interlocked.Exchange(ref _toldMs, used)) return null;
        return new TokenUse { Name = Token.Name, AtMs = (ulong)used };
    }

    /// <summary>
    /// Invalidates the token and cancels its in-flight operations. Cancellation is asynchronous, because the caller must not block.
    /// </summary>
    public void End()
    {
        _ = _ended.CancelAsync();
        EndOld();
    }

    /// <summary>Cancels the operations that use the token's previous secret.</summary>
    public void EndOld() => _ = _oldEnded.CancelAsync();
}
