using ActorCluster.Membership.Actors;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Proto;
using GossipMessage = ActorCluster.Protocol.Membership.Gossip;

namespace ActorCluster.Membership.Tests;

/// <summary>
/// A failure in the membership actor stops the node permanently, so no message from the network may cause one. Otherwise, one node that sends garbage
/// could stop all the others. The messages are generated so that many pass the first checks: they have the right cluster id and refer to its members.
/// </summary>
public class GarbageTests
{
    const int MessagesOfEachType = 50;

    /// <summary>Every message type that nodes exchange has a field in <see cref="MembershipMessage"/>.</summary>
    static readonly Dictionary<MessageDescriptor, IFieldAccessor> Carriers = MembershipMessage.Descriptor.Fields.InDeclarationOrder().ToDictionary(
        f => f.MessageType,
        f => f.Accessor);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait(Suite.Name, Suite.Full)]
    public async Task RandomMessagesOfEveryType_StopNoNode(ulong seed)
    {
        await using var fixture = new ClusterFixture(3);
        var node = await fixture.StartAsync(0, expect: 2);
        var other = await fixture.StartAsync(1, expect: 2);
        await node.UpAsync();
        await node.StateAsync(other.Membership.Uid, MemberState.Up);
        var random = new Xoshiro256(seed);
        var membership = PID.FromAddress(node.Address, MembershipService.ActorName);
        var asker = PID.FromAddress("127.0.0.1:9", "nobody");
        // That is an operator request and would take effect.
        foreach (var type in MembershipReflection.Descriptor.MessageTypes.Where(t => t != LeaveRequest.Descriptor))
        {
            for (var i = 0; i < MessagesOfEachType; i++)
            {
                var message = i == 0 ? type.Parser.ParseFrom(ByteString.Empty) : Draw(type, random, node, depth: 0);
                Introduce(message, random);
                node.System.Root.Request(membership, message, asker);
                if (Carriers.GetValueOrDefault(type) is not { } carrier) continue;
                var (said, asked) = (new MembershipMessage(), new MembershipMessage());
                carrier.SetValue(said, message);
                carrier.SetValue(asked, message);
                other.Tell(node, said);
                other.Ask(node, asked);
            }
        }

        // The node still works: another node can join through it.
        var next = await fixture.StartAsync(2, expect: 3);
        await next.UpAsync();
        Assert.False(node.Membership.Failed.IsCompleted, node.Membership.Failed.Exception?.ToString());
        await node.TableAsync(t => t.Find(other.Membership.Uid) is { State: MemberState.Up } member && member.Address == other.Address);
        Assert.False(other.Membership.Failed.IsCompleted, other.Membership.Failed.Exception?.ToString());
    }

    /// <summary>
    /// Makes the sender an unknown node. A process that uses a member's uid with a newer incarnation is indistinguishable from one that runs on the
    /// member's data directory.
    /// </summary>
    static void Introduce(IMessage message, Xoshiro256 random)
    {
        var sender = message switch
        {
            GossipMessage gossip => gossip.Sender,
            JoinRequest join => join.Node,
            JoinReply reply => reply.Table?.Sender,
            FormingMessage forming => forming.From,
            _ => null,
        };
        if (sender is not null) sender.Uid = 1000 + (ulong)random.Next(5);
    }

    static IMessage Draw(MessageDescriptor type, Xoshiro256 random, ClusterNode node, int depth)
    {
        var message = type.Parser.ParseFrom(ByteString.Empty);
        foreach (var field in type.Fields.InDeclarationOrder())
        {
            // A forged committed view would be trusted, and a sender that can forge one has no need for garbage (docs/internals/membership.md).
            if (field.FieldType == FieldType.Message
                && (depth > 3 || field.MessageType == ViewDelta.Descriptor || field.MessageType == ViewPage.Descriptor))
                continue;
            if (field.RealContainingOneof is not null && random.Next(4) != 0) continue;
            if (!field.IsRepeated)
            {
                if (random.Next(8) != 0) field.Accessor.SetValue(message, Value(field, random, node, depth));
                continue;
            }

            var list = (System.Collections.IList)field.Accessor.GetValue(message);
            for (var count = random.Next(4); count > 0; count--) list.Add(Value(field, random, node, depth));
        }

        return message;
    }

    static object Value(FieldDescriptor field, Xoshiro256 random, ClusterNode node, int depth) => field.FieldType switch
    {
        FieldType.Message => Draw(field.MessageType, random, node, depth + 1),
        FieldType.String => Text(field.Name, random, node),
        FieldType.Bytes => ByteString.CopyFrom(new byte[random.Next(40)]),
        FieldType.Bool => random.Next(2) == 0,
        FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, random.Next(7)),
        FieldType.UInt32 or FieldType.Fixed32 => (uint)Number(random, node),
        FieldType.Fixed64 when random.Next(4) != 0 => node.Membership.Current.Members.Keys.ElementAt(random.Next(2)).Value, // These are mostly uids.
        FieldType.UInt64 or FieldType.Fixed64 => Number(random, node),
        var other => throw new NotSupportedException($"{field.FullName} is of type {other}: draw that too"),
    };

    static string Text(string field, Xoshiro256 random, ClusterNode node) => field switch
    {
        "cluster_id" when random.Next(4) != 0 => node.Membership.ClusterId,
        _ => random.Next(8) switch
        {
            0 => "",
            1 => "x",
            2 => ":",
            3 => "x:99999",
            4 => "127.0.0.1:",
            5 => new string('y', 3000),
            6 => node.Address,
            _ => "127.0.0.1:9"
        },
    };

    static ulong Number(Xoshiro256 random, ClusterNode node) => random.Next(6) switch
    {
        0 => 0,
        1 => ulong.MaxValue,
        2 => random.NextUInt64(),
        3 => node.Membership.Uid.Value,
        _ => (ulong)random.Next(10),
    };
}
