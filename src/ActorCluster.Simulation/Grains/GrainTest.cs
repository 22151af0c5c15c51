using System.Collections.Immutable;
using ActorCluster.Calls;
using ActorCluster.Calls.Queries;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Links;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using ActorCluster.Tables.Typed;
using Google.Protobuf;

namespace ActorCluster.Simulation.Grains;

/// <summary>
/// Tests one replicated grain without a cluster, using the runtime's real turns, state and effects in virtual time. Time passes only in
/// <see cref="Advance"/> and when a handler waits for it. As in production, every turn reads back its state, reply and sent messages, and fails if a
/// copy differs from its original.
/// <code>
/// using var cart = GrainTest.Of&lt;CartGrain&gt;();
/// cart.Call&lt;CartTotal&gt;(new AddItem { Price = 5 });
/// cart.Advance(TimeSpan.FromMinutes(30));          // its reminders fire
/// Assert.Equal("stock", cart.Sent.Single().Kind);
/// </code>
/// This class is not thread-safe.
/// </summary>
public sealed partial class GrainTest : IGrainCaller, IGrainQueryProvider, IKindResolver, IDisposable
{
    static readonly NodeUid Self = new(1);

    readonly TestLoop _loop = new();
    readonly GrainKinds _kinds = new();
    readonly GrainFakes _fakes = new();
    readonly PartitionStateMachine _machine = new(0, new GrainStatePart(NewGrainRows()), new TableStore.TablePart(new MemoryRowStore()));
    readonly Dictionary<ulong, Action> _held = [];
    readonly HashSet<ulong> _released = [];
    readonly SoloGroup _group;
    readonly PartitionView _partition;
    readonly GrainNode _node;
    readonly LongPolls _polls;
    LinkMessage? _last;
    bool _isInTransaction;
    bool _isStarting;

    /// <summary>Creates a test for a grain that needs constructor arguments.</summary>
    /// <param name="make">Creates the grain for each activation. A grain that needs a <see cref="TimeProvider"/> can use <see cref="Time"/>.</param>
    /// <param name="kind">The grain's kind.</param>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="options">The options of the kind.</param>
    public GrainTest(Func<GrainTest, ReplicatedGrain> make, string kind, string identity = "test", GrainKindOptions? options = null)
        : this((kinds, test) => kinds.Add(kind, () => make(test), options ?? new GrainKindOptions()), kind, identity)
    {
    }

    GrainTest(Action<GrainKinds, GrainTest> register, string kind, string identity)
    {
        (Kind, Identity) = (kind, identity);
        Tables = new TableClient(_ => ValueTask.FromResult(_node!.Tables), Time);
        register(_kinds, this);
        var map = PartitionMapView.BuildFirst(1, 1, [Self]);
        _partition = PartitionMapView.Of(map).Partitions[0];
        _group = new SoloGroup(_partition.Group, Self, _machine);
        var member = new Member(
            Self,
            new NodeInfo { Uid = Self.Value, Incarnation = 1, Name = "test", Address = "test:1" },
            MemberState.Up,
            MemberState.Up,
            Suspected: false,
            1,
            1,
            "");
        var members = MembershipSnapshot.Empty(Self) with
        {
            View = 1,
            Members = ImmutableSortedDictionary<NodeUid, Member>.Empty.Add(Self, member),
            Partitions = map,
            Capability = Capabilities.Current,
        };
        // Sent messages wait for Deliver for as long as the test needs.
        var deliveries = new CallOptions { AttemptTimeout = TimeSpan.FromDays(20), RequestTimeout = TimeSpan.FromDays(20) };
        // No deployment will add a missing method, so a message for one becomes a dead letter too.
        var runtime = new GrainOptions { MaxDeploymentWait = TimeSpan.FromMinutes(1), KeepsSurvivors = false };
        var memory = new MemoryBudget(1L << 30);
        _node = new GrainNode(Self, _kinds, runtime, members, _loop.Time, new Xoshiro256(1), _loop.Soon, _loop.Waits, Carry, deliveries, memory);
        _node.Grains.BindReferencesTo(this);
        _node.Grains.Caller.HostedKindOf = _kinds.AliasOf; // Kinds can be added after the node has described its code.
        _polls = new LongPolls(Time);
        _node.Execution.WaitExpired = _polls.NoteExpired;
        _loop.IdleTime = IdleTime;
        _node.Add(_partition, _group, _machine);
        _loop.Run(() => _node.Heard(_partition.Group, leads: true, _group.Term));
    }

    /// <summary>Creates a test for a grain that has a parameterless constructor.</summary>
    /// <param name="identity">The grain's identity.</param>
    /// <param name="kind">
    /// The grain's kind, or null to derive it from its <see cref="GrainAttribute"/>, its grain interface or its class name.
    /// </param>
    public static GrainTest Of<TGrain>(string identity = "test", string? kind = null) where TGrain : ReplicatedGrain, new() =>
        new(static _ => new TGrain(), kind ?? GrainKindName.Of(typeof(TGrain)) ?? typeof(TGrain).Name.ToLowerInvariant(), identity);

    /// <summary>
    /// Creates a test for several kinds that work together. Their messages are delivered immediately. It has no grain of its own, so call the grains
    /// through their references.
    /// </summary>
    /// <param name="register">Registers the kinds. They can use the test's <see cref="Time"/> and <see cref="Tables"/>.</param>
    public static GrainTest OfKinds(Action<GrainKinds, GrainTest> register) => new(register, kind: "", identity: "") { HoldsMessages = false };

    /// <inheritdoc cref="GrainOptions.OriginalExceptions"/>
    public bool OriginalExceptions
    {
        get => _node.Grains.Caller.ThrowsOriginalExceptions;
        set => _node.ThrowOriginalExceptions(value);
    }

    /// <summary>Gets the grain's kind.</summary>
    public string Kind { get; }

    /// <summary>Gets the grain's identity.</summary>
    public string Identity { get; }

    /// <summary>Gets the virtual clock, which starts at the beginning of 2026.</summary>
    public TimeProvider Time => _loop.Time.ForApplication;

    /// <summary>
    /// Gets the table client for grains that use tables: <c>new GrainTest(test => new CartGrain(test.Tables.Of&lt;Cart&gt;("carts", shape)),
    /// "cart")</c>.
    /// </summary>
    public TableClient Tables { get; }

    /// <summary>Gets the messages that grains have sent and that have not been delivered yet, in order.</summary>
    public IReadOnlyList<SentMessage> Sent => [.. Part.Outbox.Messages.Select(m => SentMessage.Of(m.Message))];

    /// <summary>Gets the messages and reminders whose handlers kept failing, with their last exceptions.</summary>
    public IReadOnlyList<DeadLetter> DeadLetters => Part.AllDeadLetters();

    /// <summary>Gets the grain's reminders, ordered by name.</summary>
    public IReadOnlyList<GrainReminder> Reminders => ReplicatedGrain.DescribeReminders(Stored.Reminders);

    /// <summary>
    /// Gets or sets how long a call waits in real time for a handler that does real network I/O or awaits another thread. After that, virtual time
    /// advances again.
    /// </summary>
    public TimeSpan RealTime
    {
        get => _loop.RealTime;
        set => _loop.RealTime = value;
    }

    /// <summary>Gets or sets the factory of the grains' rows, which this repository's tests replace to run on disk.</summary>
    internal static Func<IRowStore> NewGrainRows { get; set; } = static () => new MemoryRowStore();

    bool HoldsMessages { get; init; } = true;

    GrainStatePart Part => _machine.Part<GrainStatePart>();

    StoredGrain Stored => Part.Find(Kind, Identity);

    /// <summary>Fakes a message handler for all grains of a kind that this grain calls or sends to.</summary>
    /// <param name="kind">The kind to fake.</param>
    /// <param name="answer">Returns the reply, or null to never reply. An exception that it throws becomes the faked grain's failure.</param>
    public GrainTest Fake<TMessage>(string kind, Func<TMessage, IMessage?> answer) where TMessage : class, IMessage<TMessage>, new() =>
        Fake<TMessage>(kind, (_, message) => answer(message));

    /// <summary>Fakes a message handler for all grains of a kind, with a function that also receives the target's identity.</summary>
    public GrainTest Fake<TMessage>(string kind, Func<string, TMessage, IMessage?> answer) where TMessage : class, IMessage<TMessage>, new()
    {
        _fakes.Set(kind, answer);
        return this;
    }

    /// <summary>Hosts the grains of another class alongside this one, either real grains or simple stand-ins.</summary>
    public GrainTest Add<TGrain>(string? kind = null) where TGrain : ReplicatedGrain, new()
    {
        _kinds.Add<TGrain>(kind ?? GrainKindName.Of(typeof(TGrain)) ?? typeof(TGrain).Name.ToLowerInvariant());
        return this;
    }

    /// <summary>Hosts the grains of another class that needs constructor arguments alongside this one.</summary>
    public GrainTest Add(string kind, Func<GrainTest, ReplicatedGrain> make)
    {
        _kinds.Add(kind, () => make(this));
        return this;
    }

    /// <summary>Calls the grain and returns its reply.</summary>
    /// <exception cref="GrainCallException">The call ended as <c>NotExecuted</c> or <c>Unknown</c>.</exception>
    public TReply Call<TReply>(IMessage message) where TReply : class, IMessage<TReply>, new() => Start<TReply>(message).Result;

    /// <summary>Starts a call to the grain, and returns as soon as its handler waits for time to pass or for a call that gets no reply.</summary>
    public GrainTestCall<TReply> Start<TReply>(IMessage message) where TReply : class, IMessage<TReply>, new()
    {
        Task<TReply> call = null!;
        _loop.Run(() => call = _node.Grains.CallAsync<TReply>(Kind, Identity, message));
        return new GrainTestCall<TReply>(_loop, call);
    }

    /// <summary>
    /// Starts a typed call, such as <c>test.Start(() => cart.Checkout())</c>, and returns as soon as its method waits. Further calls can then
    /// overlap with it, which is how reentrant methods are tested.
    /// </summary>
    public GrainTestCall<TReply> Start<TReply>(Func<Task<TReply>> call)
    {
        Task<TReply> started = null!;
        _loop.Run(() =>
        {
            _isStarting = true;
            try
            {
                started = call();
            }
            finally
            {
                _isStarting = false;
            }
        });
        return new GrainTestCall<TReply>(_loop, started);
    }

    /// <summary>Starts a typed call that returns no value, and returns as soon as its method waits. Its result is null.</summary>
    public GrainTestCall<object?> Start(Func<Task> call) => Start<object?>(async () =>
    {
        await call().ConfigureAwait(false);
        return null;
    });

    /// <summary>Calls a method of this grain or of another hosted grain. Typed references are built on this method.</summary>
    public Task<TReply> CallAsync<TMessage, TReply>(
        GrainMethod<TMessage, TReply> method, string kind, string identity, TMessage message, CancellationToken ct = default)
    {
        CountStreamWaits(message);
        if (_isInTransaction || _isStarting) return _node.Grains.CallAsync(method, kind, identity, message, ct);
        if (_polls.Repeats(method.Name, kind, identity)) AdvanceToNextCommit(ct);
        Task<TReply> call = null!;
        _loop.Run(() => call = _node.Grains.CallAsync(method, kind, identity, message, ct));
        _loop.RunTo(call);
        return call;
    }

    /// <summary>Runs a block as a transaction over the hosted grains and the tables. Virtual time advances until it has ended.</summary>
    public Task<T> RunTransactionAsync<T>(Func<Task<T>> block, CancellationToken ct = default)
    {
        if (_isInTransaction) return _node.Grains.RunTransactionAsync(block, ct);
        Task<T> transaction = null!;
        _isInTransaction = true;
        try
        {
            _loop.Run(() => transaction = _node.Grains.RunTransactionAsync(block, ct));
            _loop.RunTo(transaction);
            return transaction;
        }
        finally
        {
            _isInTransaction = false;
        }
    }

    /// <summary>
    /// Runs an operation that awaits grains or tables, such as <c>test.Run(() => orders["ann"].GetAsync())</c>. Virtual time advances until it
    /// completes.
    /// </summary>
    public T Run<T>(Func<Task<T>> action)
    {
        Task<T> task = null!;
        _loop.Run(() => task = action());
        _loop.RunTo(task);
        return task.GetAwaiter().GetResult();
    }

    /// <summary>Resends the last call, as a caller does when the reply is lost. The call takes effect only once.</summary>
    /// <exception cref="InvalidOperationException">No call has been made yet, or the reply has another type.</exception>
    /// <exception cref="GrainCallException">The call ended as <c>NotExecuted</c> or <c>Unknown</c>.</exception>
    public TReply Repeat<TReply>() where TReply : class, IMessage<TReply>, new()
    {
        var again = (_last ?? throw new InvalidOperationException("there is no call to retry; call the grain first")).Clone();
        again.GrainRequest.Call.Repeated = true;
        var answer = new TaskCompletionSource<LinkMessage>();
        _loop.Run(() => Take(again, answer));
        _loop.RunTo(answer.Task);
        var reply = answer.Task.Result.GrainReply;
        if (reply.Failure is { } failure) throw new GrainCallException(failure);
        return new SentMessage(Kind, Identity, reply.MessageType, reply.Message).Read<TReply>();
    }

    /// <summary>Advances virtual time. Timers and reminders fire when they are due.</summary>
    public void Advance(TimeSpan time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        _loop.Advance(time);
    }

    /// <summary>
    /// Delivers the messages that are currently in <see cref="Sent"/>. Messages that their receivers send wait for the next call of this method. If a
    /// receiver fails on a message, the message is retried for a minute of virtual time and then moves to <see cref="DeadLetters"/>.
    /// </summary>
    /// <exception cref="InvalidOperationException">A receiver is neither hosted nor faked.</exception>
    public void Deliver()
    {
        var pending = Part.Outbox.Messages.ToList();
        if (pending.Find(m => !IsHosted(m.Message.Kind, m.Message.MessageType)
            && !_fakes.Has(m.Message.Kind, m.Message.MessageType)) is { } lost)
            throw new InvalidOperationException(
                $"no receiver for {lost.Message.MessageType} to {lost.Message.Kind}/{lost.Message.Identity}: register one with Fake, "
                    + $"or add its class with Add");
        _released.UnionWith(pending.Select(m => m.Sequence));
        _loop.Run(() =>
        {
            foreach (var sequence in _held.Keys.Where(_released.Contains).Order().ToArray())
            {
                _held.Remove(sequence, out var go);
                go!();
            }
        });
        _loop.RunUntil(() => !Part.Outbox.Messages.Any(m => _released.Contains(m.Sequence)));
    }

    /// <summary>Returns the grain's committed state.</summary>
    public TState State<TState>() => (TState)_kinds.Make(Kind).Model.Show(Stored.State);

    /// <summary>Sets the grain's state, as if an earlier activation had committed it.</summary>
    public void SetState<TState>(TState state) where TState : notnull
    {
        var stored = Stored;
        var command = new GrainCommand
        {
            Kind = Kind,
            Identity = Identity,
            Epoch = stored.Epoch.ToMessage(),
            HasState = true,
            State = _kinds.Make(Kind).Model.Store(state),
            StateVersion = _kinds.OptionsOf(Kind).StateVersion,
            BaseVersion = stored.Version,
        };
        _loop.Run(() => _group.ReplicateAsync(Commands.Of(GrainStatePart.PartName, command.ToByteString(), null, 0, 0), CancellationToken.None));
        Restart();
    }

    /// <summary>
    /// Ends all activations, as the loss of a leader does. Their uncommitted changes are lost, and their callers retry on new activations, which are
    /// built from the committed state.
    /// </summary>
    public void Restart() => _loop.Run(() =>
    {
        _node.Heard(_partition.Group, leads: true, ++_group.Term);
    });

    /// <summary>Shuts down the simulated node that hosts the grains.</summary>
    public void Dispose() => _node.Dispose();

    Task<GrainQueryResult> IGrainQueryProvider.QueryAsync(GrainQuerySpec query, string? after, CancellationToken ct) =>
        Task.FromResult(Run(() => ((IGrainQueryProvider)_node.Grains).QueryAsync(query, after, ct)));

    string IKindResolver.HostedKindOf(string kind) => _kinds.AliasOf(kind) ?? kind;

    partial void CountStreamWaits(object? message);

    void AdvanceToNextCommit(CancellationToken ct)
    {
        var applied = _machine.AppliedIndex;
        if (TimeToNextReminder() is { } time) _loop.Advance(time, () => _machine.AppliedIndex > applied || ct.IsCancellationRequested);
    }

    TimeSpan? TimeToNextReminder()
    {
        Part.FindDue(nowMs: 0, atMost: 1, ImmutableHashSet<TickId>.Empty, out var dueMs);
        return dueMs == ulong.MaxValue ? null : TimeSpan.FromMilliseconds(Math.Max(0, (long)dueMs - Time.GetUtcNow().ToUnixTimeMilliseconds()));
    }

    TimeSpan IdleTime()
    {
        var hasWork = _node.Execution.Memory.Used > 0 || Part.Outbox.Messages.Any() || _kinds.Names.Any(NeedsSweeps);
        return hasWork ? TimeSpan.Zero : TimeToNextReminder() ?? TimeSpan.MaxValue;

        bool NeedsSweeps(string kind) => _kinds.OptionsOf(kind) is { TimeToLive: not null } or { IsSingleton: true };
    }

    bool IsHosted(string kind, string method) => _kinds.Contains(_kinds.HostedKind(kind, new GrainCall { MessageType = method }));

    ValueTask<LinkAnswer> Carry(string to, LinkMessage question, TimeSpan timeout, CancellationToken ct)
    {
        var answer = new TaskCompletionSource<LinkMessage>();
        var taken = question.Clone();
        _loop.Soon(() => Take(taken, answer));
        return SimCaller.WaitAsync(answer.Task, _loop.Time, timeout, ct);
    }

    void Take(LinkMessage question, TaskCompletionSource<LinkMessage> answer)
    {
        if (question.GrainRequest is { } request)
        {
            var call = request.Call;
            if (call is { Caller: null, Chain.Count: 0, Transaction: null }) _last = question.Clone();
            // A handler's call names the turns that wait for it. A sent message has a caller but no such turn.
            if (call is { Caller: not null, Chain.Count: 0, UsesNumber: true, Session.IdempotencyKey: "" }
                && HoldsMessages && !_released.Contains(call.Session.Sequence))
            {
                _held[call.Session.Sequence] = () => Take(question, answer);
                return;
            }

            if (_fakes.TryAnswer(request, out var faked))
            {
                if (faked is null) _loop.NoteUnansweredCall();
                else answer.SetResult(faked);
                return;
            }
        }

        _ = AnswerAsync();

        async Task AnswerAsync() => answer.TrySetResult(await _node.AnswerAsync(_node.Address, question).ConfigureAwait(false));
    }
}

/// <summary>A grain call that may still be in progress.</summary>
public sealed class GrainTestCall<TReply>
{
    readonly TestLoop _loop;
    readonly Task<TReply> _call;

    internal GrainTestCall(TestLoop loop, Task<TReply> call) => (_loop, _call) = (loop, call);

    /// <summary>Gets a value that indicates whether the call has ended.</summary>
    public bool IsCompleted => _call.IsCompleted;

    /// <summary>Gets the reply, advancing virtual time until it is available.</summary>
    /// <exception cref="GrainCallException">The call ended as <c>NotExecuted</c> or <c>Unknown</c>.</exception>
    public TReply Result
    {
        get
        {
            _loop.RunTo(_call);
            return _call.GetAwaiter().GetResult();
        }
    }
}
