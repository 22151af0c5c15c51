using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Membership.Tests;

/// <summary>Nodes that can form a cluster alone (<c>--expect 1</c>) must not each form their own.</summary>
public class FormingAloneTests
{
    [Theory]
    [InlineData()]
    [InlineData("a:1")]
    public void ANodeWithoutOtherSeeds_FormsOnceItHasListenedForMembers(params string[] seeds)
    {
        var node = Blank(1, "a:1", new FormingTiming(), seeds);
        Assert.Empty(Run(node, 0).OfType<ClusterFormed>());
        Assert.Empty(Run(node, 2999).OfType<ClusterFormed>());
        Assert.Single(Run(node, 3000).OfType<ClusterFormed>());
        Assert.Single(Run(Blank(1, "a:1", seeds), 0).OfType<ClusterFormed>());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void ANodeThatAMemberContacts_FormsOnlyIfThatMemberDoesNotExpectIt(bool isExpected)
    {
        var node = Blank(1, "a:1", new FormingTiming(), "a:1");
        var member = new NodeInfo { Uid = 2, Incarnation = 1, Name = "b", Address = "b:1" };
        Run(node, 0);
        var hello = Assert.IsType<SendForming>(Assert.Single(node.ContactedBy(member))).Message;
        var ofMember = new FormingNode(member, hello.Hello.Settings, ["a:1"], "older", null, new Xoshiro256(2));
        if (isExpected) node.Receive(Assert.IsType<SendForming>(Assert.Single(ofMember.Receive(hello, 1))).Message, 2);
        Assert.Equal(!isExpected, Run(node, 60_000).OfType<ClusterFormed>().Any());
    }

    [Fact]
    public void NonSeedNode_WaitsForASeedIndefinitely()
    {
        var node = Blank(1, "b:1", "a:1");
        for (var now = 0; now < 60_000; now += 100) Assert.Empty(Run(node, now).OfType<ClusterFormed>());
        Assert.Equal(FormingPhase.Waiting, node.Status().Phase);
        Assert.Equal(["a:1"], node.Status().Missing);
    }

    [Fact]
    public void TheFirstSeed_FormsOnceTheOthersWereSilentForItsTime()
    {
        var node = Blank(1, "a:1", "b:1", "a:1");
        Assert.Empty(Run(node, 0).OfType<ClusterFormed>());
        Assert.Empty(Run(node, 2999).OfType<ClusterFormed>());
        Assert.Single(Run(node, 3000).OfType<ClusterFormed>());
    }

    /// <summary>The address by which other nodes know a node may differ from the one in its seeds.</summary>
    [Fact]
    public void ASeedThatIsTheNodeItselfByAnotherName_IsNotWaitedFor()
    {
        var node = Blank(1, "pod-0.nodes:1", "10.0.0.7:1");
        var hello = Assert.Single(Run(node, 0).OfType<SendForming>());
        Assert.Equal("10.0.0.7:1", hello.Address);
        var formed = node.Receive(hello.Message, 1).ToList();
        formed.AddRange(Run(node, 2));
        Assert.Single(formed.OfType<ClusterFormed>());
    }

    /// <summary>Until every seed source has responded, the node cannot know which other nodes exist.</summary>
    [Fact]
    public void ANodeThatDoesNotKnowItsSeedsYet_Waits()
    {
        var node = Blank(1, "a:1");
        node.SetSeeds([], areAllKnown: false);
        for (var now = 0; now < 60_000; now += 100) Assert.Empty(Run(node, now).OfType<ClusterFormed>());
        node.SetSeeds(["a:1"], areAllKnown: true);
        Assert.Single(Run(node, 60_000).OfType<ClusterFormed>());
    }

    /// <summary>The nodes start simultaneously or one after another, in any order, and each could form a cluster alone.</summary>
    [Fact]
    public void NodesWithTheSameSeeds_MakeOneClusterInEveryOrder()
    {
        for (ulong seed = 0; seed < 200; seed++)
        {
            var world = new FormingWorld(seed, 4, 1);
            var random = new Xoshiro256(seed + 1);
            foreach (var node in world.Nodes.OrderBy(_ => random.NextUInt64()))
            {
                world.Start(node);
                for (var i = random.Next(3) * 300; i > 0; i--) world.Step();
            }

            for (var i = 0; i < 100_000 && !world.Nodes.All(n => n.ClusterId.Length > 0); i++) world.Step();
            Assert.Single(world.Nodes.Select(n => n.ClusterId).Distinct());
            Assert.NotEqual("", world.Nodes[0].ClusterId);
        }
    }

    static List<FormingOutput> Run(FormingNode node, long now)
    {
        var all = new List<FormingOutput>();
        var todo = new Queue<FormingOutput>(node.Tick(now));
        while (todo.TryDequeue(out var output))
        {
            all.Add(output);
            if (output is PersistForming persist)
                foreach (var next in node.Persisted(persist.Token, now)) todo.Enqueue(next);
        }

        return all;
    }

    static FormingNode Blank(ulong uid, string address, params string[] seeds) =>
        Blank(uid, address, new FormingTiming { FormsAtOnce = true }, seeds);

    static FormingNode Blank(ulong uid, string address, FormingTiming timing, params string[] seeds) => new(
        new NodeInfo { Uid = uid, Incarnation = 1, Name = address, Address = address },
        new FormingSettings { Expect = 1, Partitions = 16, ReplicationFactor = 3 },
        seeds, "", null, new Xoshiro256(uid), timing);
}
