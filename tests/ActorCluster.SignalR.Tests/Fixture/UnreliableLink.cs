using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.SignalR.Tests;

/// <summary>A server's path to the cluster, which can delay or lose the replies.</summary>
sealed class UnreliableLink(IGrainCaller cluster) : IGrainCaller
{
    volatile TaskCompletionSource? _outage;
    volatile bool _isDown;
    int _rejectedAppends;

    /// <summary>Gets or sets whether calls fail without reaching the cluster.</summary>
    public bool IsDown { get => _isDown; set => _isDown = value; }

    public int RejectedAppends => Volatile.Read(ref _rejectedAppends);

    public void AddTo(IServiceCollection services) => services.AddSingleton<IGrainCaller>(this);

    /// <summary>Holds all replies until the result completes. If it fails, the calls that it held fail too.</summary>
    public TaskCompletionSource Pause() => _outage = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async Task<TReply> CallAsync<TMessage, TReply>(
        GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default)
    {
        if (IsDown)
        {
            if (message is HubLogAppend) Interlocked.Increment(ref _rejectedAppends);
            throw new NotExecutedException(ErrorCode.NoQuorum, "The cluster is down.");
        }

        var reply = await cluster.CallAsync(method, kind, identity, message, ct);
        if (_outage?.Task is { IsCompleted: false } outage) await outage.WaitAsync(ct);
        return reply;
    }
}
