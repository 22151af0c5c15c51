using Grpc.Core;
using Proto;
using Proto.Remote;

namespace ActorCluster.Remoting.Tests.Access;

public sealed class IncomingConnectionTests
{
    [Theory]
    [InlineData("$client/one", "actor", true)]
    [InlineData("member:1", "$client/one/actor", true)]
    [InlineData("$client/one-more", "actor", false)]
    [InlineData("$client/on", "actor", false)]
    [InlineData("member:1", "$client/one-more/actor", false)]
    [InlineData("member:1", "$client/one", false)]
    [InlineData("member:2", "$client/one/actor", false)]
    [InlineData("", "actor", false)]
    public void A_sender_belongs_to_a_client_only_under_its_whole_id(string address, string id, bool isOfClient) =>
        Assert.Equal(isOfClient, new IncomingConnection("one", null, null, null, Metadata.Empty).IsOfClient(new PID(address, id), "member:1"));
}
