using ActorCluster.Client.Routing;
using ActorCluster.Links;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Links;
using Google.Protobuf;

namespace ActorCluster.Client;

/// <summary>Lets operators manage the cluster's access tokens and read its audit log.</summary>
public sealed class AccessClient
{
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    readonly NodeLinks _links;
    readonly MemberDirectory _nodes;
    readonly ActorClusterClientOptions _options;

    internal AccessClient(NodeLinks links, MemberDirectory nodes, ActorClusterClientOptions options) =>
        (_links, _nodes, _options) = (links, nodes, options);

    /// <summary>Creates an access token. The cluster receives only its hash, so the token cannot be shown again.</summary>
    /// <param name="name">The name that identifies the token to users and in the audit log.</param>
    /// <param name="role">The role, which determines what the token may do.</param>
    /// <param name="limits">The token's restrictions, or null for none.</param>
    /// <param name="lifetime">The token's lifetime, or null if it does not expire.</param>
    /// <param name="rate">The rate limit per node, such as <c>100/s</c>, or null for no limit.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <returns>The token.</returns>
    /// <exception cref="FormatException"><paramref name="rate"/> is not a valid rate.</exception>
    /// <exception cref="ClusterRequestException">The request was rejected, or the coordinator has no quorum.</exception>
    public async Task<string> CreateAsync(
        string name, AccessRole role, AccessLimits? limits = null, TimeSpan? lifetime = null, string? rate = null, CancellationToken ct = default)
    {
        var (text, hash) = NewSecret();
        var token = new Token { Name = name, Role = role, Limits = limits, Hash = hash };
        if (rate is not null)
        {
            if (!RateText.TryRead(rate, out var requests, out var perMs))
                throw new FormatException($"rate is \"{Printable.Of(rate)}\"; expected {RateText.Shape}");
            (token.Requests, token.PerMs) = (requests, perMs);
        }

        var reply = await CommandAsync(new AccessCommand { Create = new CreateToken { Token = token, LivesMs = Milliseconds(lifetime) } }, ct);
        return Credential.WithAuthority(text, reply.Authority);
    }

    /// <summary>Rotates the secret of a token. Its name and permissions do not change.</summary>
    /// <param name="name">The token's name.</param>
    /// <param name="keepOld">How long the old secret remains valid.</param>
    /// <param name="lifetime">The new lifetime, or null to keep the current expiry time.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <returns>The new token.</returns>
    /// <exception cref="ClusterRequestException">The token does not exist, or the coordinator has no quorum.</exception>
    public async Task<string> RotateAsync(string name, TimeSpan keepOld = default, TimeSpan? lifetime = null, CancellationToken ct = default)
    {
        var (text, hash) = NewSecret();
        var reply = await CommandAsync(
            new AccessCommand
            {
                Rotate = new RotateToken { Name = name, Hash = hash, KeepOldMs = Milliseconds(keepOld), LivesMs = Milliseconds(lifetime) },
            },
            ct);
        return Credential.WithAuthority(text, reply.Authority);
    }

    /// <summary>Revokes a token on all nodes.</summary>
    /// <exception cref="ClusterRequestException">The token does not exist, or the coordinator has no quorum.</exception>
    public Task RevokeAsync(string name, CancellationToken ct = default) =>
        CommandAsync(new AccessCommand { Revoke = new RevokeToken { Name = name } }, ct);

    /// <summary>Lists all tokens, without their secrets.</summary>
    /// <exception cref="ClusterRequestException">The coordinator has no leader.</exception>
    public async Task<IReadOnlyList<Token>> ListAsync(CancellationToken ct = default) =>
        (await AskAsync(new AccessRequest { Tell = new TellAccess() }, ct)).Tokens;

    /// <summary>Returns the audit log of operator actions, oldest first.</summary>
    /// <param name="limit">The maximum number of most recent entries to return.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="ClusterRequestException">The coordinator has no leader.</exception>
    public async Task<IReadOnlyList<AuditEntry>> AuditAsync(int limit = 100, CancellationToken ct = default) =>
        (await AskAsync(new AccessRequest { Tell = new TellAccess { Audit = (uint)Math.Max(limit, 0) } }, ct)).Audit;

    /// <summary>Creates a token of a backup with its secret and its expiry time. An expired one is left out.</summary>
    /// <returns>False if the cluster has a token with that name or that secret.</returns>
    internal async Task<bool> TryRestoreAsync(Token token, CancellationToken ct)
    {
        var livesMs = token.ExpiresMs == 0 ? 0 : (long)token.ExpiresMs - _options.Time.GetUtcNow().ToUnixTimeMilliseconds();
        if (token.ExpiresMs > 0 && livesMs <= 0) return true;
        try
        {
            await CommandAsync(new AccessCommand { Create = new CreateToken { Token = token, LivesMs = (ulong)livesMs } }, ct);
            return true;
        }
        catch (ClusterRequestException e) when (e.Error == ErrorCode.Conflict)
        {
            return false;
        }
    }

    static (string Token, ByteString Hash) NewSecret()
    {
        var token = Credential.NewToken();
        return (token, ByteString.CopyFrom(Credential.Of(token).ToHash()));
    }

    static ulong Milliseconds(TimeSpan? time) => time is { } given && given > TimeSpan.Zero ? (ulong)given.TotalMilliseconds : 0;

    Task<AccessReply> CommandAsync(AccessCommand command, CancellationToken ct) => AskAsync(new AccessRequest { Command = command }, ct);

    /// <summary>
    /// Sends a request to any node. A request that did not reach its node had no effect. If the node does not respond, the outcome is unknown.
    /// </summary>
    async Task<AccessReply> AskAsync(AccessRequest request, CancellationToken ct)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(ct, _links.Deadlines.After(_options.RequestTimeout));
        var last = Failures.NotExecuted(ErrorCode.DeadlineExceeded, "no node was reached in time");
        while (!deadline.IsCancellationRequested)
        {
            foreach (var address in _nodes.Candidates)
            {
                var (outcome, answer, why) = await _links.AskAsync(
                    address, new LinkMessage { AccessRequest = request }, _options.RequestTimeout, deadline.Token);
                var failure = answer is null ? Failures.NotExecuted(ErrorCode.NoQuorum, why) : answer.Failure ?? answer.AccessReply?.Failure;
                if (failure is null)
                    return answer!.AccessReply
                        ?? throw ClusterRequestException.From(Failures.Unknown(ErrorCode.Internal, $"{address} sent an unexpected response"));
                if (outcome == LinkOutcome.Unknown && request.Command is not null)
                    throw ClusterRequestException.From(Failures.Unknown(ErrorCode.DeadlineExceeded, why));
                last = failure;
                if (outcome == LinkOutcome.Answered && failure.Code is not (ErrorCode.NotAMember or ErrorCode.NodeStopping))
                    throw ClusterRequestException.From(failure);
            }

            await Task.Delay(Pause, _options.Time, deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        ct.ThrowIfCancellationRequested();
        throw ClusterRequestException.From(last);
    }
}
