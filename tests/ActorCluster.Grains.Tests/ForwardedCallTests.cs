using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Tests;

public sealed class ForwardedCallTests
{
    [Theory]
    [InlineData(7ul, true, true)]
    [InlineData(5ul, true, true)]
    [InlineData(7ul, false, false)]
    [InlineData(9ul, true, false)]
    [InlineData(0ul, true, false)]
    [InlineData(null, true, false)]
    public void Only_a_version_that_the_activation_has_had_confirms_a_read(ulong? confirmed, bool isReadOnly, bool expected)
    {
        var call = new ForwardedCall(new GrainCall()) { ConfirmedVersion = confirmed };

        Assert.Equal(expected, call.IsConfirmed(version: 7, GrainHandler.Of<GrainCall>() with { IsReadOnly = isReadOnly }, GrainForm.Durable));
    }
}
