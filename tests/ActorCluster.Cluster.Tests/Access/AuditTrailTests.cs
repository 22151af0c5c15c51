using System.Threading.Channels;
using ActorCluster.Access;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>Tests the audit entries and token uses that a node reports to the coordinator.</summary>
public sealed class AuditTrailTests
{
    [Fact]
    public async Task The_requests_of_one_backup_are_one_audit_entry()
    {
        var (time, told) = (new JumpingTime(), Channel.CreateUnbounded<string>());
        await using var trail = new AuditTrail("n1", TakeAsync, null, time, NullLogger.Instance);
        foreach (var night in new[] { "monday", "tuesday" })
        {
            for (var piece = 0; piece < 3; piece++) trail.Add(new AuditEntry { What = "copy", From = night, Once = true });
            time.Jump(TimeSpan.FromDays(1));
        }

        trail.Add(new AuditEntry { From = "end" });
        Assert.Equal(["monday", "tuesday"], await told.Reader.ReadAllAsync().TakeWhile(from => from != "end").ToListAsync());

        Task<Failure?> TakeAsync(Noted noted, CancellationToken ct)
        {
            foreach (var deed in noted.Audit) told.Writer.TryWrite(deed.From);
            return Task.FromResult<Failure?>(null);
        }
    }

    [Fact]
    public async Task Pending_token_uses_are_bounded_while_the_coordinator_is_unavailable()
    {
        var time = new ManualTime();
        time.Advance(DateTimeOffset.UnixEpoch.AddYears(50) - DateTimeOffset.MinValue);
        using var guard = new AccessGuard([], _ => false, time);
        guard.Learn(new AccessList
        {
            Tokens = { new Token { Name = "a", Role = AccessRole.Reader, Hash = ByteString.CopyFrom(Credential.Of("a").ToHash()) } },
        });
        var told = Channel.CreateUnbounded<int>();
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await using var trail = new AuditTrail("n1", RefuseAsync, guard, time, NullLogger.Instance);
        for (var i = 0; i < 4; i++)
        {
            Assert.NotNull(guard.Enter(Credential.Of("a")).Caller);
            Assert.Equal(1, await NextAsync());
        }

        Task<Failure?> RefuseAsync(Noted noted, CancellationToken ct)
        {
            told.Writer.TryWrite(noted.Uses.Count);
            return Task.FromResult<Failure?>(Failures.NotExecuted(ErrorCode.NoQuorum, "the coordinator has no leader"));
        }

        async Task<int> NextAsync()
        {
            while (true)
            {
                if (told.Reader.TryRead(out var uses)) return uses;
                patience.Token.ThrowIfCancellationRequested();
                if (time.Next is { } next) time.Advance(next);
                await Task.Yield();
            }
        }
    }
}
