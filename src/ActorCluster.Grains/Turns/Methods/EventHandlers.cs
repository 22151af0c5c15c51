using System.Collections.Concurrent;
using ActorCluster.Calls;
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
        .. EventType.AcceptedAs(declared).Select(named =>
            GrainHandler.Of<Empty>(named.Key) with { Read = named.Value.Read, Shape = ShapeOf(named.Value) }),
    ]);

    static MethodShape ShapeOf(EventType type) => MethodShape.DescriptorOf(type.Type) is { } descriptor
        ? new(type.Type) { Files = [descriptor.File] }
        : new(type.Type, typeof(Empty), new JsonEvent(type)) { Event = type.HasDiscriminator ? type : null };

    sealed class JsonEvent(EventType type) : IHandWrittenArguments
    {
        public MethodContract Method { get; } = new(typeof(ISubscriber<>).MakeGenericType(type.Type), nameof(ISubscriber<>.OnEvent));

        public (object? Message, ByteString Bytes) ReadHandWritten(ByteString json, bool isStrict)
        {
            try
            {
                return (type.Read(json), json);
            }
            catch (Exception e) when (e is InvalidOperationException or NotSupportedException or ArgumentException or NotDeployedException)
            {
                throw new InvalidDataException($"Invalid {type.Names[0]}: {e.Message}", e);
            }
        }
    }
}
