using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// The channel between a partition's leader and another process that runs some of its grains, as either end sees it. It ends when the other
/// process is lost, and never resumes. No safety rule depends on that, because only the leader's directory decides which activation commits.
/// </summary>
sealed class Attachment(NodeLinks links, NodeUid uid, string name, string address)
{
    readonly CancellationTokenSource _lost = new();
    volatile bool _isStopping;

    public NodeUid Uid => uid;

    public string Name => name;

    public string Address => address;

    /// <summary>Gets whether the other end is an application node.</summary>
    public bool IsApplication { get; } = ApplicationAddress.Is(address);

    /// <summary>Gets a token that is canceled when the attachment ends. Callbacks that are registered on it must not block.</summary>
    public CancellationToken Lost => _lost.Token;

    /// <summary>Gets or sets whether either end has begun to stop, so that the end of the attachment says nothing about the work in flight.</summary>
    public bool IsStopping { get => _isStopping; set => _isStopping = value; }

    /// <summary>Gets whether it has ended without an announcement.</summary>
    public bool HasFailed => _lost.IsCancellationRequested && !_isStopping;

    /// <summary>Sends a request, and stops waiting when the attachment ends.</summary>
    public ValueTask<LinkAnswer> AskAsync(PlacedGrain request, TimeSpan timeout) => _lost.IsCancellationRequested
        ? new(new LinkAnswer(LinkOutcome.NotSent, null, "it was lost"))
        : AskAsync(request, timeout, Lost);

    /// <summary>Sends a request whose response is of use even after the attachment has ended.</summary>
    public ValueTask<LinkAnswer> AskAsync(PlacedGrain request, TimeSpan timeout, CancellationToken ct) =>
        links.AskAsync(address, new LinkMessage { PlacedGrain = request }, timeout, ct);

    /// <summary>Returns whether the other process is alive. Every release rejects an empty request without running application code.</summary>
    public async Task<bool> RespondsAsync(TimeSpan timeout) => (await AskAsync(new PlacedGrain(), timeout).ConfigureAwait(false)).Message is not null;

    public void End() => _lost.Cancel();
}
