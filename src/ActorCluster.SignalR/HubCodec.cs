using System.Buffers;
using Google.Protobuf;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Options;

namespace ActorCluster.SignalR;

/// <summary>
/// Creates a hub's commands. Only the sender knows the types of a message's arguments, so it serializes the message in every protocol of the hub.
/// </summary>
class HubCodec(string hubName, IHubProtocol[] protocols)
{
    public string HubName => hubName;

    public static HubCommand GroupChange(string connectionId, string groupName, bool isMember)
    {
        ArgumentNullException.ThrowIfNull(connectionId);
        ArgumentNullException.ThrowIfNull(groupName);
        return new() { GroupChange = new() { Connection = connectionId, Group = groupName, IsMember = isMember } };
    }

    public static Payload Serialize(HubMessage message, IHubProtocol protocol) =>
        new() { Protocol = protocol.Name, Data = UnsafeByteOperations.UnsafeWrap(protocol.GetMessageBytes(message)) };

    public IEnumerable<Payload> Serialize(HubMessage message) => protocols.Select(protocol => Serialize(message, protocol));

    /// <summary>Creates a delivery. A null user or connection matches no client, and a null group is an error.</summary>
    public HubCommand Delivery(Audience audience, IEnumerable<string> names, IEnumerable<string> excluded, string method, object?[] args) => new()
    {
        Delivery = new()
        {
            Audience = audience,
            Names = { audience == Audience.Groups ? names : names.Where(name => name is not null) },
            ExcludedConnections = { excluded.Where(name => name is not null) },
            Payloads = { Serialize(new InvocationMessage(method, args)) },
        },
    };

    /// <exception cref="HubException">The payload is not a completion with a result of that type.</exception>
    public CompletionMessage ParseCompletion(Payload payload, Type resultType)
    {
        var bytes = new ReadOnlySequence<byte>(payload.Data.Memory);
        try
        {
            var protocol = protocols.First(protocol => protocol.Name == payload.Protocol);
            return protocol.TryParseMessage(ref bytes, new ResultBinder(resultType), out var message)
                ? (CompletionMessage)message
                : throw new InvalidDataException("The message is incomplete.");
        }
        catch (InvalidDataException e)
        {
            throw new HubException($"The client's result is not a valid {resultType.Name}.", e);
        }
    }

    sealed class ResultBinder(Type resultType) : IInvocationBinder
    {
        public Type GetReturnType(string invocationId) => resultType;

        public IReadOnlyList<Type> GetParameterTypes(string methodName) => throw new NotSupportedException();

        public Type GetStreamItemType(string streamId) => throw new NotSupportedException();
    }
}

/// <summary>Takes a hub's name and protocols from the application's services.</summary>
sealed class HubCodec<THub>(
    IOptions<BackplaneOptions> backplane, IHubProtocolResolver resolver, IOptions<HubOptions> allHubs, IOptions<HubOptions<THub>> hub)
    : HubCodec(backplane.Value.HubName(typeof(THub)), Supported(resolver, hub.Value.SupportedProtocols ?? allHubs.Value.SupportedProtocols))
    where THub : Hub
{
    static IHubProtocol[] Supported(IHubProtocolResolver resolver, IList<string>? names) =>
        [.. resolver.AllProtocols.Where(protocol => names?.Contains(protocol.Name, StringComparer.OrdinalIgnoreCase) ?? true)];
}
