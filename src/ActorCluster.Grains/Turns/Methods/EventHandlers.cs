using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Type = System.Type;

namespace ActorCluster.Grains.Turns;

/// <summary>Creates the handler templates for topic events, which all grains share.</summary>
static class EventHandlers
{
    static readonly ConcurrentDictionary<Type, GrainHandler[]> Known = new();

    /// <summary>Describes an event's handler as a method, so that nodes advertise it and users can call it like any other handler.</summary>
    interface ISubscriber<in TEvent>
    {
        Task OnEvent(TEvent value);
    }

    /// <summary>Returns one template for each name that a handler of a type accepts.</summary>
    public static GrainHandler[] Of(Type declared) => Known.GetOrAdd(declared, static declared =>
    [
        .. AcceptedEvents.Of(declared).ByName.SelectMany(named => named.Value, (named, accepted) =>
            GrainHandler.Of<Empty>(named.Key) with { Read = accepted.Event.Read, Shape = ShapeOf(accepted.Event) with { Event = accepted } }),
    ]);

    /// <summary>Returns the handler of an event, or null if the grain has none. If several fit, the returned one rejects the event.</summary>
    public static GrainHandler? Choose(GrainHandler[] handlers, GrainMethods methods, GrainCall call)
    {
        var named = Array.FindAll(handlers, handler => handler.Key == call.MessageType);

        // What the grain declares for a protobuf message itself precedes a handler that only matches through a base type.
        if (Array.Find(named, handler => handler.Shape?.Event is null) is { } declared) return declared;
        var (chosen, ambiguity) = AcceptedEvent.Choose(Array.ConvertAll(named, handler => handler.Shape!.Event!), call.Message);
        if (chosen is not { IsPrimary: true } && methods.Find(call.MessageType) is { } method) return method;
        return ambiguity is null
            ? Array.Find(named, handler => ReferenceEquals(handler.Shape!.Event, chosen))
            : named[0] with { Read = _ => throw new NotDeployedException(ambiguity) };
    }

    static MethodShape ShapeOf(EventType type) => MethodShape.DescriptorOf(type.Type) is { } descriptor
        ? new(type.Type) { Files = [descriptor.File] }
        : new(type.Type, typeof(Empty), new JsonEvent(type));

    sealed class JsonEvent(EventType type) : IHandWrittenArguments
    {
        public MethodContract Method { get; } = new(typeof(ISubscriber<>).MakeGenericType(type.Type), nameof(ISubscriber<>.OnEvent));

        public (object? Message, ByteString Bytes) ReadHandWritten(ByteString json)
        {
            try
            {
                type.CheckComplete(json);
                return (type.Read(json), json);
            }
            catch (Exception e) when (e is InvalidOperationException or NotSupportedException or ArgumentException or NotDeployedException)
            {
                throw new InvalidDataException($"Invalid {type.Names[0]}: {e.Message}", e);
            }
        }
    }
}
