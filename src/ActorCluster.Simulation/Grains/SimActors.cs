using Proto;
using Proto.Mailbox;

namespace ActorCluster.Simulation.Grains;

/// <summary>
/// Runs Proto.Actor's actors on one thread and in virtual time. Mailboxes run as simulation steps, and continuations run inline where their task
/// completes.
/// Invariant: nothing here reaches the thread pool, and nothing depends on the enumeration order of Proto.Actor's hash tables.
/// </summary>
static class SimActors
{
    /// <summary>Creates an actor system.</summary>
    /// <param name="name">The system's name. Its address is <c>{name}:1</c>, on which nothing listens.</param>
    /// <param name="soon">Schedules an action as a separate step.</param>
    /// <param name="waits">Is notified of each task that an actor awaits reentrantly.</param>
    public static ActorSystem Make(string name, Action<Action> soon, Action<Task> waits)
    {
        var steps = new Steps(soon);
        var config = ActorSystemConfig.Setup().WithConfigureProps(Ours).WithConfigureRootContext(context => new SimRoot(context)).ForActorCluster();
        var system = config.ConfigureSystemProps;
        var made = new ActorSystem(config.WithConfigureSystemProps((id, props) => Ours(system(id, props))));
        made.SetAddress(name, 1);
        return made;

        Props Ours(Props props) => props.WithDispatcher(steps).WithContextDecorator(context => new SimContext(context, waits));
    }

    sealed class Steps(Action<Action> soon) : IDispatcher
    {
        /// <summary>Each step processes one message, so that other steps can interleave.</summary>
        public int Throughput => 1;

        public void Schedule(Func<Task> runner) => soon(() => _ = runner());
    }

    /// <summary>
    /// Keeps reentrant continuations on this thread. Proto.Actor awaits without a context, so a task that completes in an activation's context would
    /// resume on the thread pool.
    /// </summary>
    sealed class SimContext(IContext context, Action<Task> waits) : ActorContextDecorator(context)
    {
        public override void ReenterAfter(Task target, Func<Task, Task> action) => base.ReenterAfter(Here(target), _ => action(target));

        public override void ReenterAfter<T>(Task<T> target, Func<Task<T>, Task> action) => base.ReenterAfter(Here(target), _ => action(target));

        Task Here(Task target)
        {
            if (target.IsCompleted) return Task.CompletedTask;
            waits(target);
            var ended = new TaskCompletionSource();
            target.ContinueWith(
                _ => WithoutContext(ended.SetResult), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            return ended.Task;
        }
    }

    /// <summary>Replaces Proto.Actor's requests, which complete on the thread pool.</summary>
    sealed class SimRoot(IRootContext context) : RootContextDecorator(context)
    {
        int _requests;

        public override async Task<T> RequestAsync<T>(PID target, object message, CancellationToken cancellationToken)
        {
            var answer = new Answer(System);
            var (pid, _) = System.ProcessRegistry.TryAdd($"request-{Interlocked.Increment(ref _requests)}", answer);
            using var late = cancellationToken.UnsafeRegister(_ => answer.End(null), null);
            Send(target, new MessageEnvelope(message, pid));
            var reply = await answer.Ended.ConfigureAwait(false);
            System.ProcessRegistry.Remove(pid);
            return reply switch
            {
                null => throw new TimeoutException("the request timed out"),
                DeadLetterResponse => throw new DeadLetterException(target),
                _ => (T)reply,
            };
        }
    }

    sealed class Answer(ActorSystem system) : Process(system)
    {
        readonly TaskCompletionSource<object?> _ended = new();

        public Task<object?> Ended => _ended.Task;

        public void End(object? reply) => WithoutContext(() => _ended.TrySetResult(reply));

        protected override void SendUserMessage(PID pid, object message) => End(MessageEnvelope.UnwrapMessage(message));

        protected override void SendSystemMessage(PID pid, SystemMessage message)
        {
        }
    }

    /// <summary>
    /// Runs an action without a synchronization context, because a context-free continuation runs inline only if there is no current context.
    /// </summary>
    public static void WithoutContext(Action action)
    {
        var before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            action();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }
    }
}
