using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.SignalR.Tests;

/// <summary>A server's path to the cluster, which can delay or lose the replies.</summary>
sealed class UnreliableLink(IGrainCaller cluster) : IGrainCaller
{
    volatile TaskCompletionSource? _outage;

    public void AddTo(IServiceCollection services) => services.AddSingleton<IGrainCaller>(this);

    /// <summary>Holds all replies until the result completes. If it fails, the calls that it held fail too.</summary>
    public TaskCompletionSource Pause() => _outage = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async Task<TReply> CallAsync<TMessage, TReply>(
        GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default)
    {
        var reply = await cluster.CallAsync(method, kind, identity, message, ct);
        if (_outage?.Task is { IsCompleted: false } outage) await outage.WaitAsync(ct);
        return reply;
    }
}
