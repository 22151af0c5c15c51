using ActorCluster.Access;
using ActorCluster.Links.Access;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Membership;
using ActorCluster.Protocol.Raft;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>Tests how the coordinator stores tokens and the audit log, and how nodes learn of them.</summary>
public class AccessPartTests
{
    readonly AccessPart _part = new();
    readonly CoordinatorStateMachine _coordinator;

    public AccessPartTests()
    {
        _coordinator = new CoordinatorStateMachine([_part]);
        Apply(new CoordinatorCommand { Form = new FormedCluster { ClusterId = "c", Members = { Node(1) }, CoordinatorVoters = { 1 } } });
    }

    [Fact]
    public void Tokens_travel_with_the_member_table_and_the_audit_log_does_not()
    {
        var before = _coordinator.View;
        Assert.Null(before.Access);
        Assert.Null(Decide(new AccessCommand { Create = Create("shop", AccessRole.Writer) }));
        var view = _coordinator.View;
        Assert.Equal((before.View + 1, before.View + 1), (view.View, view.AccessView));
        Assert.Equal("shop", Assert.Single(view.Access.Tokens).Name);

        var table = new MemberTable(new NodeUid(2));
        table.ApplySnapshot(before);
        Assert.Equal(DeltaStatus.Applied, table.ApplyDelta(CommittedViews.DeltaSince(view, before.View)));
        Assert.Equal(CommittedViews.Hash(view), table.ViewHash);
        Assert.Equal(view.Access, table.Snapshot.Access);

        Decide(new AccessCommand
        {
            Noted = new Noted { Uses = { new TokenUse { Name = "shop", AtMs = 7 } }, Audit = { new AuditEntry { What = "drain n2" } } },
        });
        Assert.Same(view, _coordinator.View);
        Assert.Equal(["create token shop (Writer)", "drain n2"], _part.State.Audit.Select(deed => deed.What));
        Assert.Equal(7UL, Assert.Single(_part.State.Uses).AtMs);

        // Later deltas that do not concern tokens omit them.
        Apply(new CoordinatorCommand { Admit = new AdmitDecision { Uids = { 1 } } });
        Assert.Null(CommittedViews.DeltaSince(_coordinator.View, view.View).Access);
        table.ApplyDelta(CommittedViews.DeltaSince(_coordinator.View, view.View));
        Assert.Equal(view.Access, table.Snapshot.Access);
        Assert.Equal(CommittedViews.Hash(_coordinator.View), table.ViewHash);
    }

    [Fact]
    public void A_snapshot_includes_the_part_only_when_it_has_state_and_restores_it()
    {
        Assert.DoesNotContain(AccessPart.PartName, Saved().Parts.Select(part => part.Part));
        Decide(new AccessCommand { Create = Create("shop", AccessRole.Writer) });
        var state = _part.State;
        var other = new AccessPart();
        var machine = new CoordinatorStateMachine([other]);
        machine.Prepare(new MemoryStream(Saved().ToByteArray()))();
        Assert.Equal(state, other.State);

        CoordinatorSnapshot Saved()
        {
            using var bytes = new MemoryStream();
            _coordinator.Capture().WriteTo(bytes);
            return CoordinatorSnapshot.Parser.ParseFrom(bytes.ToArray());
        }
    }

    [Fact]
    public void Invalid_tokens_are_rejected_with_the_field_and_the_limit_and_audited()
    {
        Refused("name is \"a b\"", c => c.Token.Name = "a b");
        Refused("role", c => c.Token.Role = AccessRole.Nobody);
        Refused("hash", c => c.Token.Hash = ByteString.CopyFromUtf8("the token itself"));
        Refused("an operator may do everything", c => (c.Token.Role, c.Token.Limits) = (AccessRole.Operator, new AccessLimits { Keys = { "a" } }));
        Refused("1 to 256 characters", c => c.Token.Limits = new AccessLimits { Tables = { "" } });
        Refused("rate", c => (c.Token.Requests, c.Token.PerMs) = (1, 1));
        Refused("3650 days", c => c.LivesMs = ulong.MaxValue);
        Assert.Null(_coordinator.View.Access);

        Assert.Null(Decide(new AccessCommand { Create = Create("shop", AccessRole.Writer) }));
        Assert.Equal(ErrorCode.Conflict, Decide(new AccessCommand { Create = Create("shop", AccessRole.Reader) })?.Code);
        Assert.Equal(ErrorCode.NotFound, Decide(new AccessCommand { Revoke = new RevokeToken { Name = "other" } })?.Code);
        Assert.Contains("no token 'other'", _part.State.Audit[^1].Outcome, StringComparison.Ordinal);

        void Refused(string why, Action<CreateToken> spoil)
        {
            var create = Create("shop", AccessRole.Writer);
            spoil(create);
            var failure = Decide(new AccessCommand { Create = create });
            Assert.Equal(ErrorCode.InvalidArgument, failure?.Code);
            Assert.Contains(why, failure!.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void The_audit_log_keeps_the_latest_entries_and_deduplicates_reports()
    {
        var copy = new AuditEntry { By = "me", What = "copy the cluster", Once = true };
        Decide(new AccessCommand { Noted = new Noted { Audit = { copy, copy.Clone() } } });
        Decide(new AccessCommand { Noted = new Noted { Audit = { copy.Clone() } } });
        Assert.Single(_part.State.Audit);
        for (var i = 0; i < AccessDecisions.MaxAudit; i++)
            Decide(new AccessCommand { Noted = new Noted { Audit = { new AuditEntry { What = $"{i}" + new string('x', 1000) } } } });
        Assert.Equal(AccessDecisions.MaxAudit, _part.State.Audit.Count);
        Assert.StartsWith("0x", _part.State.Audit[0].What, StringComparison.Ordinal);
        Assert.Equal(AccessDecisions.MaxTextLength, _part.State.Audit[0].What.Length);
    }

    internal static CreateToken Create(string name, AccessRole role) =>
        new() { Token = new Token { Name = name, Role = role, Hash = ByteString.CopyFrom(Credential.Of(name + " in secret").ToHash()) } };

    static NodeInfo Node(ulong uid) =>
        new() { Uid = uid, Incarnation = 1, Name = $"n{uid}", Address = $"n{uid}:4050", Capability = Capabilities.Current };

    Failure? Decide(AccessCommand command)
    {
        var part = new CoordinatorPartCommand { Part = AccessPart.PartName, Payload = command.ToByteString() };
        return ((AccessReply)Apply(new CoordinatorCommand { Part = part }).Reply!).Failure;
    }

    CoordinatorResult Apply(CoordinatorCommand command)
    {
        command.ClusterId = "c";
        return (CoordinatorResult)_coordinator.Apply(
            new Entry { Index = _coordinator.AppliedIndex + 1, Term = 1, Kind = EntryKind.Command, Payload = command.ToByteString() })!;
    }
}
