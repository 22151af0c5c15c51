using System.Security.Cryptography;
using System.Threading.Channels;
using ActorCluster.Grains.Features.Applications;
using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Cluster.Tests.Applications;

/// <summary>A faulty application node: it speaks the protocol over real connections, and sends whatever a test gives it.</summary>
sealed class ScriptedHost : IAsyncDisposable
{
    readonly NodeLinks _links = new(new LinkOptions(), TimeProvider.System);
    readonly Channel<PlacedGrain> _activations = Channel.CreateUnbounded<PlacedGrain>();
    readonly string _storage;
    readonly Timer _heartbeats;
    ulong _attachment;

    public ScriptedHost(string storage)
    {
        _storage = storage;
        _links.IntroduceAsApplication(ByteString.CopyFrom(RandomNumberGenerator.GetBytes(ApplicationAddress.SecretBytes)), "scripted");
        _links.Handlers.Answer(LinkMessage.ContentOneofCase.PlacedGrain, async (_, request) =>
        {
            if (request.PlacedGrain.Host is not null) _activations.Writer.TryWrite(request.PlacedGrain);
            return request.PlacedGrain.Call is null ? new LinkMessage { PlacedReply = new PlacedReply() } : await Respond();
        });
        _heartbeats = new Timer(_ => _ = SendAsync(new Heartbeat { Attachment = _attachment }), null, 250, 250);
    }

    /// <summary>Gets or sets the function that responds to calls. By default they never end.</summary>
    public Func<Task<LinkMessage>> Respond { get; set; } = () => new TaskCompletionSource<LinkMessage>().Task;

    /// <summary>Returns a manifest with a kind that has the methods of a tally.</summary>
    public static ApplicationManifest ManifestOfTallies() => Grains.Hosting.Manifests.Of(
        new(ShopApplication.Name, "scripted"), new Grains.GrainKinds().Add<TallyGrain>("tally"));

    public async Task<Failure?> AttachAsync(ApplicationManifest? manifest, string name = "scripted")
    {
        var (ended, why) = await _links.OpenReversedAsync(_storage, NullLoggerFactory.Instance, default);
        Assert.True(ended is not null, why);
        return await SendAsync(new Heartbeat { Attachment = ++_attachment, Attach = new AttachApplication { Name = name, Manifest = manifest } });
    }

    /// <summary>Returns the next request to activate a grain.</summary>
    public ValueTask<PlacedGrain> NextActivationAsync() => _activations.Reader.ReadAsync(Soon);

    /// <summary>Sends a request about an activation, and returns its failure.</summary>
    public async Task<Failure?> SendAsync(PlacedGrain request)
    {
        var (_, response, why) = await _links.AskAsync(_storage, new LinkMessage { PlacedGrain = request }, WaitTimeout, default);
        Assert.True(response is not null, why);
        return response.Failure ?? response.PlacedReply.Failure ?? response.PlacedReply.Applied?.Failure;
    }

    public async ValueTask DisposeAsync()
    {
        await _heartbeats.DisposeAsync();
        await _links.DisposeAsync();
    }

    async Task<Failure?> SendAsync(Heartbeat heartbeat) =>
        (await StorageLink.AskAsync(_links, _storage, new ApplicationRequest { Heartbeat = heartbeat }, WaitTimeout)).Failure;
}
