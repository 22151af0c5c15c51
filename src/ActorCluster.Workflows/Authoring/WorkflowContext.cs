using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows;

/// <summary>Provides the durable operations of a workflow. Only the workflow's own code can use it, and not the code of a step or a call.</summary>
/// <remarks>
/// Canceling the instance cancels the operations that are open, and all later ones. An operation's <c>cancellation</c> argument can also
/// cancel it. <see cref="CancellationToken.None"/> means that nothing does.
/// </remarks>
public sealed partial class WorkflowContext
{
    readonly Execution _execution;
    int _guids;

    internal WorkflowContext(Execution execution, string id, ILogger logger)
    {
        _execution = execution;
        Id = id;
        Logger = new ReplayLogger(logger, execution, id);
    }

    /// <summary>Gets the ID of the instance.</summary>
    public string Id { get; }

    /// <summary>Gets the time at which the last outcome was recorded, or the run began.</summary>
    public DateTimeOffset Now => DateTimeOffset.FromUnixTimeMilliseconds(_execution.NowMs);

    /// <summary>Gets a token that is canceled when the instance is.</summary>
    public CancellationToken CancellationToken => _execution.Cancellation;

    /// <summary>Gets a logger that writes nothing while the code replays.</summary>
    public ILogger Logger { get; }

    /// <summary>Returns a unique value, which is the same in every replay. It is not secret.</summary>
    public Guid NewGuid()
    {
        _execution.CheckAccess();
        return StableIds.Of(_execution.RunId, "", ++_guids);
    }

    /// <summary>Runs any code, such as an HTTP request, at least once, and records its result.</summary>
    /// <param name="name">The step's name in the history. It need not be unique.</param>
    /// <param name="step">The code. It runs later, on another thread, and not during a replay, so it must not change what it captures.</param>
    /// <param name="options">The retry policy and the timeout.</param>
    /// <param name="cancellation">Cancels the step's own token. The operation ends when the step has returned.</param>
    /// <exception cref="WorkflowOperationException">The last attempt has failed.</exception>
    public Task<T> Step<T>(string name, Func<StepContext, Task<T>> step, StepOptions? options = null, CancellationToken? cancellation = null)
    {
        var body = new OperationBody(step, async (attempt, _) => await step(attempt), typeof(T), options ?? StepOptions.Default);
        return _execution.Begin(new Operation(OperationKind.Step, name) { Body = body }, Payload.Read<T>, cancellation);
    }

    /// <inheritdoc cref="Step{T}"/>
    public Task Step(string name, Func<StepContext, Task> step, StepOptions? options = null, CancellationToken? cancellation = null)
    {
        var body = new OperationBody(step, (attempt, _) => WithoutResultAsync(step(attempt)), Result: null, options ?? StepOptions.Default);
        return _execution.Begin(new Operation(OperationKind.Step, name) { Body = body }, Ignore, cancellation);
    }

    /// <summary>
    /// Calls grains in a transaction that also records the result, so the calls take effect exactly once. It is retried for as long as a grain is
    /// unavailable or not deployed.
    /// </summary>
    /// <param name="name">The call's name in the history. It need not be unique.</param>
    /// <param name="call">The block of the transaction.</param>
    /// <param name="cancellation">Cancels the call. A call that ends as canceled has had no effect.</param>
    /// <exception cref="WorkflowOperationException">A grain or the block has thrown, and nothing has taken effect.</exception>
    public Task<T> Call<T>(string name, Func<IGrainCaller, Task<T>> call, CancellationToken? cancellation = null)
    {
        var body = new OperationBody(call, async (_, grains) => await call(grains), typeof(T), Attempt.CallRetries);
        return _execution.Begin(new Operation(OperationKind.Call, name) { Body = body }, Payload.Read<T>, cancellation);
    }

    /// <inheritdoc cref="Call{T}"/>
    public Task Call(string name, Func<IGrainCaller, Task> call, CancellationToken? cancellation = null)
    {
        var body = new OperationBody(call, (_, grains) => WithoutResultAsync(call(grains)), Result: null, Attempt.CallRetries);
        return _execution.Begin(new Operation(OperationKind.Call, name) { Body = body }, Ignore, cancellation);
    }

    /// <summary>Waits for any length of time, without using memory. A negative delay ends immediately, and an infinite one never does.</summary>
    public Task Delay(TimeSpan delay, CancellationToken? cancellation = null) =>
        _execution.Begin(new Operation(OperationKind.Delay, "delay") { Timeout = delay }, Ignore, cancellation);

    /// <summary>Waits until a time, without using memory. A time in the past ends the wait immediately.</summary>
    public Task Delay(DateTimeOffset until, CancellationToken? cancellation = null) =>
        _execution.Begin(new Operation(OperationKind.Delay, "delay") { Until = until }, Ignore, cancellation);

    /// <summary>
    /// Consumes the oldest buffered signal of a type, or waits for one. Of several open waits, the newest gets it. A wait that has
    /// lost a race gets none until the code awaits it again.
    /// </summary>
    /// <typeparam name="T">The type of the signal, or a base type.</typeparam>
    public Task<T> WaitForSignal<T>(CancellationToken? cancellation = null) where T : class =>
        WaitForSignal<T>(Timeout.InfiniteTimeSpan, cancellation)!;

    /// <inheritdoc cref="WaitForSignal{T}(CancellationToken?)"/>
    /// <returns>The signal, or null after the timeout.</returns>
    public Task<T?> WaitForSignal<T>(TimeSpan timeout, CancellationToken? cancellation = null) where T : class =>
        BeginWait<T>(key: "", timeout, until: null, cancellation);

    /// <inheritdoc cref="WaitForSignal{T}(CancellationToken?)"/>
    /// <returns>The signal, or null if none has arrived before that time.</returns>
    public Task<T?> WaitForSignal<T>(DateTimeOffset until, CancellationToken? cancellation = null) where T : class =>
        BeginWait<T>(key: "", Timeout.InfiniteTimeSpan, until, cancellation);

    /// <summary>Consumes the oldest signal of a type that was sent with a key, or waits for one, so that each branch gets its own callback.</summary>
    /// <typeparam name="T">The type of the signal, or a base type.</typeparam>
    /// <param name="key">The key, with up to 200 characters. Letter case matters.</param>
    /// <param name="timeout">How long to wait. By default, the wait does not end.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>The signal, or null after the timeout.</returns>
    public Task<T?> WaitForKeyedSignal<T>(string key, TimeSpan? timeout = null, CancellationToken? cancellation = null) where T : class =>
        BeginWait<T>(WorkflowLimits.CheckedName(key, nameof(key)), timeout ?? Timeout.InfiniteTimeSpan, until: null, cancellation);

    /// <summary>Waits until a condition on the workflow's variables holds, which an update or a parallel branch can bring about.</summary>
    /// <param name="condition">The condition. It is evaluated whenever the code has run, and must change nothing.</param>
    /// <param name="timeout">How long to wait. By default, the wait does not end.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>Whether the condition holds, which is false only after the timeout.</returns>
    public async Task<bool> WaitUntil(Func<bool> condition, TimeSpan? timeout = null, CancellationToken? cancellation = null)
    {
        DateTimeOffset? until = timeout is { } time && time != Timeout.InfiniteTimeSpan && time < DateTimeOffset.MaxValue - Now ? Now + time : null;

        // Other code can run between the condition and the commit of its outcome.
        while (!condition())
        {
            var wait = new Operation(OperationKind.Condition, "condition") { Condition = condition, Until = until };
            if (!await _execution.Begin(wait, outcome => outcome.Value.Length > 0, cancellation)) return condition();
        }

        return true;
    }

    /// <summary>Selects a child workflow, as in <c>await flow.Child&lt;Shipping&gt;().RunAsync(order)</c>.</summary>
    public IChildWorkflow<TWorkflow> Child<TWorkflow>() where TWorkflow : Workflow => new ChildWorkflow<TWorkflow>(_execution);

    /// <summary>
    /// Ends this run and starts the newest version with an empty history, as in <c>return await flow.ContinueAsNew(this, next)</c>. The ID and the
    /// buffered signals remain. The task never completes, so no <c>finally</c> block runs.
    /// </summary>
    /// <param name="workflow">The running workflow, from which the compiler infers the types.</param>
    /// <param name="input">The input of the next run.</param>
    public Task<TResult> ContinueAsNew<TInput, TResult>(Workflow<TInput, TResult> workflow, TInput input)
    {
        return _execution.TryContinueAsNew(Payload.Write(input, "input"))
            ? new TaskCompletionSource<TResult>().Task
            : Task.FromCanceled<TResult>(_execution.Cancellation);
    }

    /// <summary>Returns false for a run that passed this point before a change was deployed, and true for all others.</summary>
    /// <param name="name">The name of the change. A run gets the same result wherever it uses that name.</param>
    public bool Patched(string name) => _execution.IsPatched(WorkflowLimits.CheckedName(name));

    static bool Ignore(Entry outcome) => true;

    static async Task<object?> WithoutResultAsync(Task task)
    {
        await task;
        return null;
    }

    Task<T?> BeginWait<T>(string key, TimeSpan timeout, DateTimeOffset? until, CancellationToken? cancellation) where T : class
    {
        var accepted = SignalTypes.AcceptedAs(typeof(T));
        var name = SignalTypes.NameOf(typeof(T));
        var wait = new Operation(OperationKind.Signal, name) { Key = key, Timeout = timeout, Until = until, Signals = accepted };
        return _execution.Begin(wait, Read, cancellation);

        T? Read(Entry outcome) => outcome.Value.Length == 0 ? null : (T?)Payload.Of(accepted[outcome.Name]).Read(outcome.Value);
    }
}
