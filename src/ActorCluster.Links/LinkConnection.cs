using ActorCluster.Protocol.Links;
using Grpc.Core;
using Grpc.Net.Client;

namespace ActorCluster.Links;

/// <summary>One connection with its one stream.</summary>
/// <param name="requests">The frames to the peer.</param>
/// <param name="responses">The frames from the peer.</param>
/// <param name="stream">Ends the stream.</param>
/// <param name="transport">Closes the connection.</param>
sealed class LinkConnection(
    IAsyncStreamWriter<LinkFrame> requests, IAsyncStreamReader<LinkFrame> responses, IDisposable stream, IDisposable transport) : IAsyncDisposable
{
    public IAsyncStreamWriter<LinkFrame> Requests => requests;

    public IAsyncStreamReader<LinkFrame> Answers => responses;

    public static LinkConnection OverGrpc(GrpcChannel channel, bool ofClient)
    {
        var call = ofClient
            ? channel.CreateCallInvoker().AsyncDuplexStreamingCall(ClientStream.Open, host: null, default)
            : new Nodes.NodesClient(channel).Open();
        return new LinkConnection(call.RequestStream, call.ResponseStream, call, channel);
    }

    public ValueTask DisposeAsync()
    {
        stream.Dispose();
        transport.Dispose();
        return ValueTask.CompletedTask;
    }
}
