using ActorCluster.Access;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests.Access;

/// <summary>The replay of an old log yields the tokens and the audit log that its release had.</summary>
public sealed class AccessReplayTests
{
    [Theory]
    [InlineData(7, "create token shop (4)", "role is none of reader, writer and operator")]
    [InlineData(8, "create token shop (Application)", "")]
    public void A_token_for_an_application_is_rejected_in_a_log_of_release_0_4(uint level, string action, string rejection)
    {
        var part = new AccessPart();
        var command = new AccessCommand { Create = AccessPartTests.Create("shop", AccessRole.Application) };

        part.Apply(command.ToByteString(), new CommittedView { Capability = level });

        Assert.Equal(rejection.Length == 0, part.Access is { Tokens.Count: 1 });
        var entry = Assert.Single(part.State.Audit);
        Assert.Equal((action, rejection), (entry.What, entry.Outcome));
    }
}
