using static ActorCluster.Membership.Tests.Build;

namespace ActorCluster.Membership.Tests;

public class NodeDirectoryTests
{
    /// <summary>
    /// When pods start with empty disks, every deployment brings new uids. After years of deployments, Raft groups must still be able to find a new
    /// member.
    /// </summary>
    [Fact]
    public void ThousandsOfNodesCameAndWent_MembersAreStillFound()
    {
        var directory = new NodeDirectory();
        for (ulong uid = 1; uid <= 10_000; uid++) directory.Learn([Node(uid), Node(uid + 1), Node(uid + 2)]);
        Assert.Equal("n10002:4050", directory.AddressOf(Uid(10_002)));
        Assert.Null(directory.AddressOf(Uid(1)));

        for (ulong uid = 20_000; uid < 30_000; uid++) directory.Learn(Node(uid)); // These are non-members that only sent a message.
        Assert.Null(directory.AddressOf(Uid(29_999)));
        directory.Learn([Node(50_000)]);
        Assert.Equal("n50000:4050", directory.AddressOf(Uid(50_000)));
    }
}
