using System.Runtime.Serialization;
using Google.Protobuf;
using Proto;
using Proto.Cluster;
using Proto.Cluster.PubSub;
using Proto.Remote;
using Proto.Utils;

namespace ActorCluster.Hosting.Tests.ProtoActors;

/// <summary>A peer cannot make a process create a class that its program has never mentioned.</summary>
public sealed class AcceptedTypeTests
{
    [Fact]
    public async Task A_client_without_settings_accepts_only_what_it_has_sent_or_asked_for()
    {
        await using var hosts = new Hosts(1, services => services.AddProtoActors(proto => proto
            .AddKind("maker", Props.FromFunc(Make)).AddMessages(typeof(Dim))));
        await hosts.StartAsync();
        await using var client = await hosts.ConnectAsync();
        var (cluster, maker) = (client.Cluster, (await client.Cluster.GetAsync("x", "maker", Soon))!);

        var lost = await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.RequestAsync<object>("x", "maker", "unregistered", Soon));
        Assert.Matches("Unregistered.*MessageTypes", lost.Message);

        Assert.Equal(new Dim(1), await cluster.RequestAsync<object>("x", "maker", new Dim(1), Soon));
        Assert.Equal(new Circle(), await cluster.RequestAsync<Shape>("x", "maker", "circle", Soon));
        Assert.Equal([new Dimmed(2)], await cluster.RequestAsync<IReadOnlyList<Dimmed>>("x", "maker", "list", Soon));
        Assert.Equal(new Dimmed(3), await cluster.System.Root.RequestAsync<Dimmed>(maker, "dimmed", Soon));

        var asked = new TaskCompletionSource<Task<Unregistered>>();
        cluster.System.Root.Spawn(Props.FromFunc(context =>
        {
            if (context.Message is Started) asked.SetResult(context.RequestAsync<Unregistered>(maker, "unregistered", Soon));
            return Task.CompletedTask;
        }));
        Assert.Equal(new Unregistered(), await await asked.Task);
    }

    [Fact]
    public async Task A_node_with_its_own_topic_kind_accepts_only_registered_types()
    {
        ClusterKind topics = new(TopicActor.Kind, Props.FromProducer(() => new TopicActor(new EmptyKeyValueStore<Subscribers>())));
        await using var hosts = new Hosts(1, services => services.AddProtoActors())
        {
            Before = services => services.AddActorCluster(_ => { }, kinds: null, [topics]),
        };
        await hosts.StartAsync();
        await using var client = await hosts.ConnectAsync();

        var rejected = await Assert.ThrowsAnyAsync<DeadLetterException>(() => client.Cluster.Publisher().Publish("news", new Unregistered(), Soon));
        Assert.Matches("Unregistered.*AddMessages", rejected.Message);
        Assert.Throws<SerializationException>(() => hosts.Running[0].System.Serialization()
            .Deserialize(typeof(Unregistered).AssemblyQualifiedName!, ByteString.CopyFromUtf8("{}"), Proto.Remote.Serialization.SERIALIZER_ID_JSON));
    }

    static Task Make(IContext context)
    {
        object? reply = context.Message switch
        {
            Dim dim => dim,
            "unregistered" => new Unregistered(),
            "circle" => new Circle(),
            "list" => new List<Dimmed> { new(2) },
            "dimmed" => new Dimmed(3),
            _ => null,
        };
        if (reply is not null) context.Respond(reply);
        return Task.CompletedTask;
    }

    public abstract record Shape;

    public sealed record Circle : Shape;
}
