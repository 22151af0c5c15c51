using ActorCluster.Grains.Actors;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains;

/// <summary>
/// The base class of a grain that keeps its data in fields, such as a cache or a session. Its calls write nothing to the log, and its data is lost
/// when its activation ends. The derived class implements a grain interface, as one that derives from <see cref="Grain{TState}"/> does.
/// </summary>
/// <remarks>A method that throws does not restore the fields. A turn that sends a message or sets a reminder commits those as usual.</remarks>
public abstract class InMemoryGrain : ReplicatedGrain
{
    /// <summary>Whether the class has <see cref="SkipQuorumCheckAttribute"/>.</summary>
    internal bool SkipsQuorumCheck => GetType().IsDefined(typeof(SkipQuorumCheckAttribute), inherit: true);

    /// <summary>Registers a handler for a protobuf message, such as a topic event. Call this method in the constructor.</summary>
    protected void On<TMessage>(Action<TMessage> handle) where TMessage : class, IMessage<TMessage>, new() => On<TMessage>(message =>
    {
        handle(message);
        return Task.CompletedTask;
    });

    /// <summary>Registers an asynchronous handler for a protobuf message, such as a topic event. Call this method in the constructor.</summary>
    protected void On<TMessage>(Func<TMessage, Task> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>() with { RunAsync = Waiting.ForTask<TMessage>((message, _) => handle(message)) });

    /// <summary>No turn reads or writes a state, so one that an earlier version of the class has stored stays unchanged.</summary>
    internal override object ReadState(ByteString bytes) => new Empty();

    internal override ByteString WriteState(object state) => ByteString.Empty;

    internal override object SavedValueOf(object copy) => copy;
}
