namespace ActorCluster.Processes.Tests;

public sealed class PortsTests
{
    /// <summary>Nothing listens on them here, as while their node is down.</summary>
    [Fact]
    public void Ports_that_were_given_are_kept_from_other_test_hosts_and_from_the_examples()
    {
        var first = Ports.Take(row: 3);
        Assert.All(Enumerable.Range(first, 3), port => Assert.Throws<IOException>(() => File.OpenWrite(Ports.LockOf(port))));
        Assert.InRange(first, 22_000, 32_767);
    }
}
