using Proto.Remote;

namespace ActorCluster.Hosting.Tests.ProtoActors;

public sealed class MessageJsonTests
{
    [Fact]
    public async Task A_message_keeps_its_fields_and_read_only_properties_on_the_wire()
    {
        await using var hosts = new Hosts(1, services => services.AddProtoActors(proto => proto.AddMessages(typeof(Order))));
        await hosts.StartAsync();
        var serialization = hosts.Nodes[0].System.Serialization();

        var (bytes, type, serializer) = serialization.Serialize(new Order(7));
        var copy = (Order)serialization.Deserialize(type, bytes, serializer);

        Assert.Equal((7, 7, 7, 7, 14), (copy.Field, copy.ReadOnlyField, copy.PrivateSetter, Assert.Single(copy.Items), copy.Computed));
    }

    public sealed class Order
    {
        public readonly int ReadOnlyField;
        public int Field;

        public Order()
        {
        }

        public Order(int value) => (Field, ReadOnlyField, PrivateSetter, Items) = (value, value, value, [value]);

        public int PrivateSetter { get; private set; }

        public List<int> Items { get; } = [];

        public int Computed => 2 * Field;
    }
}
