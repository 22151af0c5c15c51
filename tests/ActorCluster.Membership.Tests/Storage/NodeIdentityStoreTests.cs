using System.Text;
using ActorCluster.Membership.Storage;
using ActorCluster.Protocol;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;
using ActorCluster.Simulation.Disk;

namespace ActorCluster.Membership.Tests.Storage;

/// <summary>A node never forgets its identity or its promises, and never reuses an incarnation.</summary>
public class NodeIdentityStoreTests
{
    readonly SimDisk _disk = new(new Xoshiro256(9));
    readonly Xoshiro256 _random = new(10);

    [Fact]
    public void The_uid_stays_and_the_incarnation_rises_with_every_start()
    {
        NodeUid uid;
        using (var store = Open())
        {
            uid = store.Uid;
            Assert.False(uid.IsNone);
            Assert.Equal(1ul, store.Incarnation);
            Assert.Equal("", store.ClusterId);
            Assert.True(store.FormingState.IsEmpty);
            Assert.True(store.LastView.IsEmpty);
            store.SaveForming("promise"u8);
            store.SetClusterId("c1");
            store.SetClusterId("c1");
            store.SaveView("view"u8);
            Assert.Equal(2ul, store.RaiseIncarnation());
        }
        using var again = Open();
        Assert.Equal(uid, again.Uid);
        Assert.Equal(3ul, again.Incarnation);
        Assert.Equal("c1", again.ClusterId);
        Assert.Equal("promise", Encoding.UTF8.GetString(again.FormingState.Span));
        Assert.Equal("view", Encoding.UTF8.GetString(again.LastView.Span));
    }

    [Fact]
    public void Two_nodes_from_one_random_source_have_different_uids()
    {
        using var one = Open();
        using var two = NodeIdentityStore.Open(_disk, "/other", _random);
        Assert.NotEqual(one.Uid, two.Uid);
    }

    [Fact]
    public void A14_Acknowledged_state_survives_a_power_loss_at_any_step()
    {
        for (ulong seed = 0; seed < 30; seed++)
        {
            for (var step = 0; ; step++)
            {
                var disk = new SimDisk(new Xoshiro256(seed));
                var uid = NodeUid.None;
                ulong incarnation = 0;
                var forming = "";
                var clusterId = "";
                disk.CrashAfterOperations = step;
                var died = false;
                try
                {
                    var store = NodeIdentityStore.Open(disk, "/node", new Xoshiro256(seed));
                    (uid, incarnation) = (store.Uid, store.Incarnation);
                    store.SaveForming("first"u8);
                    forming = "first";
                    store.SetClusterId("c1");
                    clusterId = "c1";
                    incarnation = store.RaiseIncarnation();
                }
                catch (SimulatedCrashException)
                {
                    died = true;
                }
                disk.Crash();

                using var again = NodeIdentityStore.Open(disk, "/node", new Xoshiro256(seed + 1000));
                if (!uid.IsNone) Assert.Equal(uid, again.Uid);
                Assert.True(again.Incarnation > incarnation);
                if (forming != "") Assert.Equal(forming, Encoding.UTF8.GetString(again.FormingState.Span));
                if (clusterId != "") Assert.Equal(clusterId, again.ClusterId);
                if (!died) break;
            }
        }
    }

    [Fact]
    public void A_node_cannot_change_its_cluster()
    {
        using var store = Open();
        store.SetClusterId("c1");
        Assert.Throws<InvariantViolationException>(() => store.SetClusterId("c2"));
    }

    [Fact]
    public void One_process_at_a_time()
    {
        using (Open())
            Assert.Contains("locked by another process", Assert.Throws<FileLockedException>(Open).Message, StringComparison.Ordinal);
        Open().Dispose();
    }

    [Fact]
    public void A_damaged_identity_is_rejected_and_the_lock_is_released()
    {
        Open().Dispose();
        using (var file = _disk.Open("/node/identity", FileOpening.ReadWrite))
        {
            file.Write(20, [0xff, 0xff]);
            file.Sync();
        }
        Assert.Throws<FileDamagedException>(Open);
        Assert.Throws<FileDamagedException>(Open);
    }

    [Fact]
    public void A_log_without_an_identity_is_rejected()
    {
        Open().Dispose();
        NodeStorage.Open(_disk, "/node").Dispose();
        _disk.Delete("/node/identity");
        Assert.Contains("missing", Assert.Throws<FileDamagedException>(Open).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_a_start_that_was_announced_counts_once_the_record_has_begun()
    {
        Assert.Equal(0ul, Start(store => store.Announce(mayBeginRecord: false)));
        Assert.Equal(1ul, Start(_ => { }));
        Assert.Equal(2ul, Start(store => store.UndoStart()));
        Assert.Equal(2ul, Start(store => store.Announce(mayBeginRecord: true)));
        Assert.Equal(3ul, Start(store => store.RaiseIncarnation()));
        Assert.Equal(3ul, Start(store =>
        {
            store.Announce(mayBeginRecord: false);
            Assert.Equal(7ul, store.RaiseIncarnation());
        }));
        Assert.Equal(7ul, Start(store => store.OutrankOtherCopies()));
        Assert.InRange(Start(_ => { }), 1_000_000ul, MemberRules.MaxNumber);

        ulong Start(Action<NodeIdentityStore> run)
        {
            using var store = Open();
            run(store);
            return store.AnnouncedBefore;
        }
    }

    NodeIdentityStore Open() => NodeIdentityStore.Open(_disk, "/node", _random);
}
