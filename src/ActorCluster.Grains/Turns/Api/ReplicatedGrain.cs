using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains;

/// <summary>The non-generic base class of <see cref="ReplicatedGrain{TState}"/>, through which the runtime runs a grain.</summary>
public abstract partial class ReplicatedGrain : IAddressable, IGrainOrReference
{
    static readonly ConcurrentDictionary<System.Type, GrainMethods> MethodsOfClasses = new();

    /// <summary>Every grain instance has its own few handlers, so they are kept in an array and searched linearly.</summary>
    GrainHandler[] _handlers = [];

    /// <summary>It is boxed, because a handler may read it while the actor replaces it.</summary>
    volatile StrongBox<Epoch>? _adoptedEpoch;

    ConstructedState? _constructed;
    StrayCode? _strayCode;

    private protected ReplicatedGrain()
    {
    }

    /// <summary>Gets the kind under which the grain is registered.</summary>
    public string Kind { get; private set; } = "";

    /// <summary>Gets the grain's identity, which is its name within the kind.</summary>
    public string Identity { get; private set; } = "";

    /// <summary>
    /// Gets the epoch of this activation. Pass it as a fencing token to external systems that can reject requests with a lower epoch. It rises when
    /// an in-memory grain continues under another leader.
    /// </summary>
    public Epoch Epoch => _adoptedEpoch?.Value ?? FirstEpoch;

    /// <summary>The epoch by which call chains name this activation for as long as it lives.</summary>
    internal Epoch FirstEpoch { get; private set; }

    /// <summary>Gets the time at which the current turn began, by the leader's clock.</summary>
    public DateTimeOffset Now => Turn.Current?.Now ?? default;

    /// <summary>A callback that has no turn calls its grain through <c>this.AsReference</c>.</summary>
    IGrainCaller IAddressable.Caller => new TurnCaller(Client);

    internal GrainAddress Address => new(Kind, Identity, Epoch);

    /// <summary>All handlers of the grain.</summary>
    internal IEnumerable<GrainHandler> Handlers => _handlers.Concat(Methods.All);

    /// <summary>The protobuf files of all the grain's messages, which must be registered with the remote's serializer.</summary>
    internal IEnumerable<FileDescriptor> Files => _handlers.SelectMany(h => h.Files).Concat(StateFiles).Distinct();

    private protected virtual IEnumerable<FileDescriptor> StateFiles => [];

    /// <summary>The committed data.</summary>
    internal GrainBasis Committed { get; set; } = GrainBasis.Empty;

    /// <summary>The serialized committed state.</summary>
    internal ByteString Applied => Committed.State;

    /// <summary>The deserialized copies of a large state that are kept between turns, or null if the host keeps none.</summary>
    internal LiveState? Live { get; private set; }

    /// <summary>The host's budget for <see cref="Live"/>. Without one, no copy is kept.</summary>
    internal ILiveStateBudget? LiveBudget { get; set; }

    /// <summary>The working copy of the turn that this code runs in. The constructor and <c>Dispose</c> get a copy that is never committed.</summary>
    /// <exception cref="InvalidOperationException">The grain is active, and this code does not belong to a running turn of it.</exception>
    private protected WorkingCopy CurrentState
    {
        get
        {
            if (RunningWork is { } work) return work.State;
            if (IsActive || Turn.Current?.Grain == this) return StrayCode.Use(GrainMember.State).State;
            return Kind.Length == 0 ? (_constructed ??= new ConstructedState(Model)).Copy : Model.Read(Applied);
        }
    }

    /// <summary>The work of this grain's turn that the current code belongs to, or null. Changing it needs a <see cref="WorkLock"/>.</summary>
    internal UnitOfWork? RunningWork
    {
        get
        {
            var work = Turn.Current?.Work;
            if (work?.Grain != this) return null;
            work.Blocks?.SwitchTo(BlockContext.Running);
            return work;
        }
    }

    /// <summary>Gives this thread the use of the running turn's work.</summary>
    internal WorkLock LockWork() => new(this, RunningWork);

    /// <summary>Gives this thread the use of the running turn's work, or else of what <see cref="StrayCode"/> provides.</summary>
    internal WorkLock LockWork(GrainMember member) => new(this, RunningWork ?? StrayCode.Use(member));

    /// <summary>Handles the code that uses this grain outside its turns.</summary>
    internal StrayCode StrayCode => _strayCode ?? Interlocked.CompareExchange(ref _strayCode, new(this), null) ?? _strayCode;

    /// <inheritdoc cref="StrayCode.Uses"/>
    internal int StrayUses => _strayCode?.Uses ?? 0;

    /// <inheritdoc cref="StrayCode.LossSince"/>
    internal Exception? LossSince(int strayUses) => _strayCode?.LossSince(strayUses);

    /// <summary>Returns the state that the constructor has used, or null.</summary>
    /// <exception cref="InvalidOperationException">The constructor has changed it.</exception>
    internal WorkingCopy? TakeConstructedState()
    {
        var constructed = _constructed;
        _constructed = null;
        return constructed?.HasChanged() != true ? constructed?.Copy : throw new InvalidOperationException(
            $"The constructor of {GetType().Name} changes State, but it runs before the state is loaded, so the change would be lost. "
            + "Make it in OnActivateAsync, or in an initializer of the state's class.");
    }

    /// <summary>Returns the holder for the copies of a state, or null if the state is small or the budget is exhausted.</summary>
    internal LiveState? KeepLive(ByteString state) =>
        state.Length >= GrainLimits.LargeStateBytes && LiveBudget?.TryKeep(Live ??= new LiveState(), state.Length) == true ? Live : null;

    /// <summary>A tick that was due by this time may have made calls without committing, in an earlier activation or in this one.</summary>
    internal ulong InterruptedUntilMs { get; set; }

    /// <summary>Gets or sets the last failed deliveries. Only the mailbox replaces the value.</summary>
    internal FailedRuns FailedRuns { get; set; } = FailedRuns.None;

    internal void Activate(string kind, string identity, Epoch epoch)
    {
        Kind = kind;
        Identity = identity;
        FirstEpoch = epoch;
    }

    internal void Adopt(Epoch epoch) => _adoptedEpoch = new(epoch);

    /// <summary>Defines how the state is stored.</summary>
    internal abstract StateModel Model { get; }

    /// <summary>Whether a collection holds the events from which the state results.</summary>
    internal virtual bool HasJournal => false;

    /// <summary>The filters of its calls, outermost first.</summary>
    internal IReadOnlyList<IIncomingGrainFilter> Filters { get; set; } = [];

    /// <summary>The options of the grain's kind.</summary>
    internal GrainKindOptions Options { get; set; } = GrainKindOptions.Default;

    internal GrainForm Form => FormWith(Options);

    /// <summary>Returns the form of a kind that has this grain's class.</summary>
    internal GrainForm FormWith(GrainKindOptions options) =>
        options.IsWorker ? GrainForm.Worker : this is InMemoryGrain ? GrainForm.InMemory : GrainForm.Durable;

    /// <summary>Throws if a writing turn must not leave a state.</summary>
    internal virtual void CheckState(UnitOfWork work, ByteString state)
    {
    }

    /// <summary>Called after a turn has committed. <see cref="Applied"/> holds its resulting state.</summary>
    internal virtual void OnCommitted()
    {
    }

    /// <summary>Registers the handlers for the methods of the grain's class. Generated code overrides this method.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    protected virtual void AddMethods(GrainMethods methods)
    {
    }

    /// <summary>The methods of the grain's class.</summary>
    /// <exception cref="InvalidOperationException">The class does not implement all methods. The message names the missing ones.</exception>
    internal GrainMethods Methods => field ??= MethodsOfClasses.TryGetValue(GetType(), out var known)
        ? known
        : MethodsOfClasses.GetOrAdd(GetType(), ReadMethods());

    internal GrainHandler? Find(string key)
    {
        foreach (var handler in _handlers)
            if (handler.Key == key) return handler;
        return Methods.Find(key);
    }

    /// <summary>Returns the handler of a call. Event types can share a name, and an event that fits several of them is not guessed.</summary>
    internal GrainHandler? Find(GrainCall call)
    {
        var first = Find(CallSignature.MethodOf(call));
        return first?.Shape?.Event is null ? first : EventHandlers.Choose(_handlers, Methods, call);
    }

    private protected void Add(GrainHandler handler)
    {
        foreach (var other in _handlers)
            if (handler.CollidesWith(other)) throw new InvalidOperationException($"{GetType().Name} handles {handler.Key} twice");
        _handlers = [.. _handlers, handler];
    }

    GrainMethods ReadMethods()
    {
        var methods = new GrainMethods(GetType());
        AddMethods(methods);
        methods.AddInterfaces();
        return methods.Complete();
    }
}

/// <summary>
/// The base class of a virtual actor with replicated state. Derive from it, register message handlers in the constructor, and register the class with
/// <see cref="GrainKinds"/>. Each message runs as one turn, in which the handler reads and changes <see cref="State"/> and returns the reply. A
/// majority commits the new state and the reply atomically before the reply is sent. A handler that throws changes nothing. A grain handles one
/// message at a time.
/// </summary>
/// <typeparam name="TState">
/// The type of the state, which is a protobuf message of at most <see cref="Protocol.Limits.MaxValueBytes"/> bytes.
/// </typeparam>
/// <example>
/// <code>
/// public sealed class CounterGrain : ReplicatedGrain&lt;CounterState&gt;
/// {
///     public CounterGrain()
///     {
///         On&lt;CounterAdd&gt;(add => new CounterValue { Value = State.Value += add.Amount });
///         On&lt;CounterGet&gt;(_ => new CounterValue { Value = State.Value });
///     }
/// }
/// </code>
/// </example>
public abstract partial class ReplicatedGrain<TState> : ReplicatedGrain where TState : class, IMessage<TState>, new()
{
    /// <summary>
    /// Gets the grain's state. Within a handler, it is a mutable copy, and the turn proposes its final value. Do not keep a reference to it or change
    /// it outside a handler.
    /// </summary>
    protected TState State => (TState)CurrentState.Value!;

    internal override StateModel Model => ProtobufState<TState>.Instance;

    private protected override IEnumerable<FileDescriptor> StateFiles => [new TState().Descriptor.File];

    /// <summary>
    /// Registers a handler that returns a reply. The handler runs again if an attempt is lost before it commits, so its only side effect must be on
    /// <see cref="State"/>.
    /// </summary>
    [OverloadResolutionPriority(1)] // A handler that only throws matches every overload.
    protected void On<TMessage>(Func<TMessage, IMessage> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Running(handle));

    /// <summary>Registers a handler that returns no value. The reply is <see cref="Empty"/>.</summary>
    [OverloadResolutionPriority(Overloads.Action)]
    protected void On<TMessage>(Action<TMessage> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Running(handle));

    /// <summary>
    /// Registers a read-only handler. It does not wait for a running turn, and it sees the last committed state, so its reply reflects the state at
    /// the time of the call. With <see cref="GrainKindOptions.ExclusiveReads"/>, it waits for its turn.
    /// </summary>
    [OverloadResolutionPriority(1)]
    protected void OnRead<TMessage>(Func<TMessage, IMessage> handle) where TMessage : class, IMessage<TMessage>, new() =>
        Add(GrainHandler.Of<TMessage>().Running(handle) with { IsReadOnly = true });

    /// <summary>Registers the handler of a method. Code that is generated from a protobuf <c>service</c> calls this.</summary>
    /// <param name="method">The method's name, in the form <c>/package.Service/Method</c>.</param>
    /// <param name="handle">The handler.</param>
    /// <param name="isReadOnly">Whether the handler changes nothing, so that it may run while another turn waits.</param>
    protected void OnMethod<TMessage, TReply>(string method, Func<TMessage, TReply> handle, bool isReadOnly = false)
        where TMessage : class, IMessage<TMessage>, new()
        where TReply : class, IMessage<TReply> =>
        Add(GrainHandler.Of<TMessage>(method).Running(handle) with { IsReadOnly = isReadOnly });
}
