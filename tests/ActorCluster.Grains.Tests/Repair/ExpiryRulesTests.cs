using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>The races between a leader's scan, an operator and a grain's turns. Each command advances the time by one millisecond.</summary>
public sealed class ExpiryRulesTests
{
    readonly GrainStatePart _grains = new();
    ulong _now;

    [Fact]
    public void A_grain_that_is_used_after_the_scan_is_not_deleted()
    {
        string[] identities = ["activated", "idle", "idle again", "repaired", "written"];
        foreach (var identity in identities) Apply(Write(identity));
        Apply(Scan().Command);
        var deletion = Scan().Command;
        Assert.Equal(identities, deletion.Expired);

        Apply(new ExpiryCommand { Used = { "activated", "idle again" } });
        Apply(new ExpiryCommand { Idle = { "idle again" } });
        Apply(Write("written"));
        Apply(new GrainCommand(Write("repaired")) { Repair = new() });
        Assert.Equal(1, Apply(deletion).Number);
        Assert.Equal(["idle"], identities.Where(identity => _grains.Find("cart", identity).Version == 0));
    }

    [Fact]
    public void A_mark_keeps_the_version_but_confirms_no_read_and_leaves_no_bytes()
    {
        var version = Apply(Write("ann")).Version;
        var before = _grains.Capture().ToList();
        Apply(new ExpiryCommand { Idle = { "ann", "missing" } });
        Assert.Equal(version, _grains.Find("cart", "ann").Version);
        Assert.NotEqual(version, _grains.Find("cart", "ann").ConfirmedVersion);
        Apply(new ExpiryCommand { Used = { "ann" } });
        Assert.Equal(before, _grains.Capture());
    }

    [Fact]
    public void Two_scans_delete_a_large_kind_in_bounded_entries_and_no_other_kind()
    {
        for (var i = 0; i < 1_000; i++) Apply(Write($"{i}"));
        foreach (var kind in new[] { "car", "cart-", "cart0" }) Apply(new GrainCommand(Write("ann")) { Kind = kind });
        byte[]? from = null;
        for (var scans = 0; scans < 2; scans += from is null ? 1 : 0)
        {
            (var command, from) = Scan(from);
            Assert.InRange(command.Idle.Count + command.Expired.Count, 1, 256);
            Apply(command);
        }

        Assert.Equal(3, _grains.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_turn_that_began_before_a_repair_is_rejected(bool deletes)
    {
        Apply(Write("ann"));
        var late = Write("ann");
        var repair = new GrainCommand { Kind = "cart", Identity = "ann", Repair = new(), HasState = !deletes };
        if (deletes) repair.Effects = new TurnEffects { DeleteState = true };
        Assert.Null(Apply(repair).Failure);
        Assert.Equal(ErrorCode.StaleEpoch, Apply(late).Failure.Code);
    }

    (ExpiryCommand Command, byte[]? Next) Scan(byte[]? from = null) => ExpiryRules.Scan(_grains.CaptureRows(), "cart", from, _now);

    GrainCommand Write(string identity) => new()
    {
        Kind = "cart",
        Identity = identity,
        Epoch = new Epoch(1, 1, 2).ToMessage(),
        BaseVersion = _grains.Find("cart", identity).Version,
        HasState = true,
        State = ByteString.CopyFromUtf8("{}"),
    };

    CommandReply Apply(ExpiryCommand command) => Apply(new GrainCommand { Kind = "cart", Expiry = command });

    CommandReply Apply(GrainCommand command) => _grains.Apply(command, new ApplyContext(++_now, 1, _now));
}
