using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Proto;
using Proto.Remote;

namespace ActorCluster.Links.Tests;

/// <summary>A remote and its links on a free loopback port. It responds to a get with the key as the value.</summary>
sealed class LinkedNode(LinkedSystem linked) : IAsyncDisposable
{
    public ActorSystem System => linked.System;

    public NodeLinks Links => linked.Links;

    public string Address => linked.Address;

    public static async Task<LinkedNode> StartAsync(LinkOptions? options = null, int port = 0, Action<ListenOptions>? listener = null) =>
        new(await LinkedSystem.StartAsync(
            options ?? new LinkOptions { ConnectTimeout = WaitTimeout },
            port,
            remote => remote.WithProtoMessages(GrainsReflection.Descriptor, GrainTypesReflection.Descriptor)
                .WithListener(listen => listener?.Invoke(listen)),
            static (links, _) => links.Handlers.Answer(LinkMessage.ContentOneofCase.KvRequest, Echo, forClients: true)));

    public ValueTask DisposeAsync() => linked.DisposeAsync();

    public static LinkMessage Get(string key) => new() { KvRequest = new KvRequest { Get = new KvGet { Key = key } } };

    static ValueTask<LinkMessage> Echo(LinkPeer from, LinkMessage question) =>
        ValueTask.FromResult(new LinkMessage { KvReply = new KvReply { Found = true, Value = ByteString.CopyFromUtf8(question.KvRequest.Get.Key) } });
}
