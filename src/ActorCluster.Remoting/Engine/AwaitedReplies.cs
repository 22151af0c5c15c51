using System.Collections.Concurrent;
using Proto.Future;
using Proto.Mailbox;

namespace Proto;

/// <summary>
/// Receives the replies to a system's requests under one PID, so that a batch of requests names its sender once. Proto.Actor's shared futures do
/// the same, but their thread-local storage would keep a stopped system in memory forever. This class is thread-safe.
/// </summary>
sealed class AwaitedReplies(ActorSystem system) : Process(system)
{
    const string Name = "$replies";

    readonly ConcurrentDictionary<uint, Future> _futures = new();
    uint _lastId;

    /// <summary>Returns the only instance of a system.</summary>
    public static AwaitedReplies Of(ActorSystem system) =>
        (AwaitedReplies)system.ProcessRegistry.Get(system.ProcessRegistry.TryAdd(Name, new AwaitedReplies(system)).pid);

    /// <summary>Returns a future for one reply, which the caller must dispose.</summary>
    public IFuture Expect()
    {
        while (true)
        {
            // The system's address changes when its remote starts. The ID 0 belongs to no request.
            var future = new Future(this, new PID(System.Address, Name) { RequestId = Interlocked.Increment(ref _lastId) });
            if (future.Pid.RequestId != 0 && _futures.TryAdd(future.Pid.RequestId, future)) return future;
        }
    }

    protected override void SendUserMessage(PID pid, object message) => Complete(pid, message);

    protected override void SendSystemMessage(PID pid, SystemMessage message) => Complete(pid, reply: null!);

    void Complete(PID pid, object reply)
    {
        if (_futures.TryRemove(pid.RequestId, out var future)) future.TrySetResult(reply);
    }

    sealed class Future(AwaitedReplies owner, PID pid) : TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously), IFuture
    {
        public PID Pid => pid;

        public async Task<object> GetTask(CancellationToken cancellationToken)
        {
            await ((Task)Task).WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return Task.IsCompleted ? await Task.ConfigureAwait(false) : throw new TimeoutException("the request got no response in time");
        }

        public void Dispose()
        {
            if (!Task.IsCompleted) owner._futures.TryRemove(new(pid.RequestId, this));
        }
    }
}
