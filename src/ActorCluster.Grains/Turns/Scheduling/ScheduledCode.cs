namespace ActorCluster.Grains.Turns;

/// <summary>
/// Runs one handler, iterator or transaction block in its grain's scheduler, as a series of <see cref="CodeStep"/>s.
/// Invariant: the steps that one step resumes run before its slice ends, as inline continuations would. So the exception of a reentrant method still
/// reaches the runtime in the segment that has thrown it.
/// </summary>
/// <param name="context">The context in which the code would otherwise run.</param>
sealed class ScheduledCode(GrainContext context)
{
    [ThreadStatic]
    static Slice? _innermost;

    int _posted;

    public GrainContext Context => context;

    public StepScheduler Scheduler => field ??= new(this);

    /// <summary>Gets whether a task or a continuation of this code waits to run. Only the thread of a step may ask.</summary>
    public bool HasWaitingCode => Volatile.Read(ref _posted) > 0 || RunningSlice is { HasResumed: true };

    /// <summary>Gets whether this thread runs a step.</summary>
    public bool IsRunningHere => RunningSlice is not null;

    Slice? RunningSlice
    {
        get
        {
            var slice = _innermost;
            while (slice is not null && slice.Code != this) slice = slice.Outer;
            return slice;
        }
    }

    /// <summary>Starts code in the current context. The task completes outside the scheduler, so the runtime's own code never runs in it.</summary>
    public static ValueTask<T> RunAsync<TState, T>(Func<TState, ValueTask<T>> code, TState state) =>
        SynchronizationContext.Current is GrainContext current ? new FirstStep<TState, T>(new(current.Unscheduled), code, state).Run() : code(state);

    /// <inheritdoc cref="RunAsync{TState, T}"/>
    public static Task<T> RunAsync<T>(Func<Task<T>> code) => RunAsync(static code => new ValueTask<T>(code()), code).AsTask();

    /// <summary>Queues code behind the work of the context.</summary>
    public void Post(Action code)
    {
        Interlocked.Increment(ref _posted);
        context.Post(
            _ =>
            {
                Interlocked.Decrement(ref _posted);
                RunSlice(static code => code(), code);
            },
            null);
    }

    /// <summary>Queues a continuation as a step of its own.</summary>
    public void Resume(SendOrPostCallback continuation, object? state, bool yields)
    {
        if (!yields && RunningSlice is { } slice) slice.Resumed.Enqueue((continuation, state));
        else Post(() => RunStep(continuation, state));
    }

    void RunStep(SendOrPostCallback code, object? state) => new CodeStep(this).RunAsTask(code, state);

    void RunSlice<TState>(Action<TState> first, TState argument)
    {
        var slice = _innermost = new Slice(this, _innermost);
        try
        {
            first(argument);
            while (slice.HasResumed)
            {
                var (code, state) = slice.Resumed.Dequeue();
                RunStep(code, state);
            }
        }
        finally
        {
            _innermost = slice.Outer;
        }

        slice.Finish?.Invoke();
    }

    /// <summary>Most code ends within its first step, and then needs no task for its result.</summary>
    sealed class FirstStep<TState, T>(ScheduledCode scheduled, Func<TState, ValueTask<T>> code, TState state)
    {
        T? _value;
        Task<T>? _task;

        public ValueTask<T> Run()
        {
            scheduled.RunSlice(static first => first.RunStep(), this);
            return _task is null ? new(_value!) : new(_task);
        }

        void RunStep() => scheduled.RunStep(static first => ((FirstStep<TState, T>)first!).Start(), this);

        void Start()
        {
            try
            {
                var started = code(state);
                if (started.IsCompletedSuccessfully) _value = started.Result;
                else _ = AwaitAsync(started.AsTask());
            }
            catch (Exception e)
            {
                _task = Task.FromException<T>(e);
            }
        }

        async Task AwaitAsync(Task<T> task)
        {
            var done = new TaskCompletionSource<T>();
            _task = done.Task;
            await ((Task)task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            scheduled.RunningSlice!.Finish = () => done.SetFromTask(task);
        }
    }

    sealed class Slice(ScheduledCode code, Slice? outer)
    {
        Queue<(SendOrPostCallback Code, object? State)>? _resumed;

        public ScheduledCode Code => code;

        public Slice? Outer => outer;

        public Queue<(SendOrPostCallback Code, object? State)> Resumed => _resumed ??= new();

        public bool HasResumed => _resumed is { Count: > 0 };

        public Action? Finish { get; set; }
    }
}
