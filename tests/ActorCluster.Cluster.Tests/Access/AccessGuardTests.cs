using System.Net;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>Tests authentication and authorization on a single node.</summary>
public sealed class AccessGuardTests : IDisposable
{
    static readonly IPEndPoint Here = new(IPAddress.Loopback, 5000);
    static readonly IPEndPoint Elsewhere = new(IPAddress.Parse("192.0.2.7"), 5000);

    const long Now = 1_800_000_000_000;

    readonly ManualTime _time = new();
    readonly AccessGuard _guard;

    public AccessGuardTests()
    {
        _time.Advance(DateTimeOffset.FromUnixTimeMilliseconds(Now) - DateTimeOffset.MinValue);
        _guard = new AccessGuard(["the secret of this cluster"], _ => false, _time);
    }

    public void Dispose() => _guard.Dispose();

    [Fact]
    public void Only_a_caller_with_a_valid_token_is_admitted()
    {
        Assert.Equal(ErrorCode.NotAMember, _guard.Enter(Credential.Of("a")).Failure?.Code);
        _guard.Learn(
            new AccessList { Tokens = { Token("a", AccessRole.Reader), Token("b", AccessRole.Reader, token => token.ExpiresMs = Now + 1000) } });
        Assert.Equal("a", _guard.Enter(Credential.OfHeader("bearer  a ")).Caller?.Name);
        Assert.Equal("the cluster's secret", _guard.Enter(Credential.Of("the secret of this cluster")).Caller?.Name);
        foreach (var wrong in new[] { default, Credential.Of("c"), Credential.OfHeader("Basic a"), Credential.Of(new string('a', 10_000)) })
            Assert.Equal(ErrorCode.UnknownCaller, _guard.Enter(wrong, null, Elsewhere).Failure?.Code);

        var ended = _guard.Enter(Credential.Of("b")).Caller!.Ended;
        Assert.False(ended.IsCancellationRequested);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Contains("expired", _guard.Enter(Credential.Of("b")).Failure?.Message, StringComparison.Ordinal);
        Assert.True(ended.WaitHandle.WaitOne(TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public void The_old_secret_of_a_rotated_token_is_valid_for_the_specified_time()
    {
        _guard.Learn(new AccessList
        {
            Tokens = { Token("new", AccessRole.Writer, token => (token.OldHash, token.OldUntilMs) = (HashOf("old"), Now + 5000)) },
        });
        var old = _guard.Enter(Credential.Of("old")).Caller!;
        Assert.Equal("new", old.Name);
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.True(old.Ended.WaitHandle.WaitOne(TimeSpan.FromSeconds(30))); // operations in progress under it end too
        Assert.Equal(ErrorCode.UnknownCaller, _guard.Enter(Credential.Of("old")).Failure?.Code);
        Assert.False(_guard.Enter(Credential.Of("new")).Caller!.Ended.IsCancellationRequested);
    }

    [Fact]
    public void A_rotation_that_keeps_the_old_secret_keeps_its_operations_for_that_time()
    {
        _guard.Learn(new AccessList { Tokens = { Token("shop", AccessRole.Writer) } });
        var watch = _guard.Enter(Credential.Of("shop")).Caller!.Ended;
        var rotated = Token("shop", AccessRole.Writer, token => (token.OldHash, token.OldUntilMs) = (token.Hash, Now + 5000));
        rotated.Hash = HashOf("next");

        _guard.Learn(new AccessList { Tokens = { rotated } });

        Assert.False(watch.IsCancellationRequested);
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.True(watch.IsCancellationRequested);
    }

    [Fact]
    public void A_local_caller_needs_a_token_also_after_the_last_operator_token_has_expired()
    {
        _guard.Learn(null);
        Assert.Equal(ErrorCode.UnknownCaller, _guard.Enter(default, null, Here).Failure?.Code);
        _guard.Learn(new AccessList { Tokens = { Token("a", AccessRole.Operator, token => token.ExpiresMs = Now + 1000) } });
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(ErrorCode.UnknownCaller, _guard.Enter(default, null, Here).Failure?.Code);
    }

    [Fact]
    public void An_insecure_node_lists_the_callers_that_closing_it_would_lock_out()
    {
        using var guard = new AccessGuard([], _ => false, _time) { IsInsecure = true };
        Assert.Equal(ErrorCode.NotAMember, guard.Enter(default, null, Here).Failure?.Code); // Its cluster may be closed.
        guard.Learn(new AccessList { Tokens = { Token("a", AccessRole.Reader) } });
        Assert.Equal(AccessRole.Reader, guard.Enter(Credential.Of("a"), null, Here).Caller?.Role);
        Assert.Equal(AccessRole.Operator, guard.Enter(Credential.Of("revoked"), null, Elsewhere).Caller?.Role);
        Assert.Equal(["192.0.2.7"], guard.Anonymous.Recent());

        _time.Advance(AnonymousCallers.Memory + TimeSpan.FromSeconds(1));
        Assert.Empty(guard.Anonymous.Recent());
        guard.IsClosed = true;
        Assert.Equal(ErrorCode.UnknownCaller, guard.Enter(default, null, Here).Failure?.Code);
    }

    [Fact]
    public void A_rejection_names_only_the_missing_role_or_limit()
    {
        var limits = new AccessLimits { Keys = { "orders/" }, Tables = { "music" }, Kinds = { "cart" } };
        _guard.Learn(new AccessList
        {
            Tokens = { Token("r", AccessRole.Reader), Token("w", AccessRole.Writer, token => token.Limits = limits), Token("o", AccessRole.Operator) }
        });
        Assert.Null(Refusal("r", new(AccessRole.Reader, AccessScope.Everything)));
        Assert.Equal("'r' may not write keys here: it is a reader, not a writer", Refusal("r", new(AccessRole.Writer, AccessScope.Keys, "a")));
        Assert.Equal("'w' may not operate the cluster here: it is a writer, not an operator", Refusal("w", AccessRight.Operate));
        Assert.Null(Refusal("w", new(AccessRole.Writer, AccessScope.Keys, "orders/1")));
        Assert.Null(Refusal("w", new(AccessRole.Writer, AccessScope.Tables, "music")));
        Assert.Null(Refusal("w", AccessRight.Look));
        Assert.Equal(
            "'w' may not read keys here: it is limited to keys orders/*, table music, grains cart",
            Refusal("w", new(AccessRole.Reader, AccessScope.Keys, "order")));
        Assert.NotNull(Refusal("w", new(AccessRole.Reader, AccessScope.Kinds, "carts")));
        Assert.NotNull(Refusal("w", new(AccessRole.Reader, AccessScope.Everything)));
        Assert.Null(Refusal("o", AccessRight.Operate));

        string? Refusal(string token, AccessRight right) => _guard.Enter(Credential.Of(token)).Refusal(right)?.Message;
    }

    [Fact]
    public void A_rate_limited_token_gets_a_retry_time()
    {
        var tokens = new AccessList { Tokens = { Token("a", AccessRole.Reader, token => (token.Requests, token.PerMs) = (2, 3_600_000)) } };
        _guard.Learn(tokens);
        Assert.NotNull(_guard.Enter(Credential.Of("a")).Caller);
        // adding other tokens does not reset its rate limit
        _guard.Learn(new AccessList { Tokens = { tokens.Tokens, Token("b", AccessRole.Reader) } });
        Assert.NotNull(_guard.Enter(Credential.Of("a")).Caller);
        var refused = _guard.Enter(Credential.Of("a")).Failure!;
        Assert.Equal(ErrorCode.TooManyRequests, refused.Code);
        Assert.InRange(refused.RetryAfterMs, 1UL, 1_800_000UL);
        Assert.Equal("a", Assert.Single(_guard.NewUses()).Name);
        Assert.Empty(_guard.NewUses());
    }

    static ByteString HashOf(string token) => ByteString.CopyFrom(Credential.Of(token).ToHash());

    static Token Token(string name, AccessRole role, Action<Token>? fill = null)
    {
        var token = new Token { Name = name, Role = role, Hash = HashOf(name) };
        fill?.Invoke(token);
        return token;
    }
}
