using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Engine.Tests.CallModes;

/// <summary>
/// Finds out by experiment how the calls of one cell behave, without reading <see cref="CallRules"/>. The subject is the handler under test, and
/// each experiment uses a new grain.
/// </summary>
sealed class CellRun(GrainForm grain, MethodForm method, CallOrigin origin) : RuleTest
{
    const string Kind = "cell";
    const int DueMs = 150;
    const int AwaitMs = 150;

    static readonly GrainMethod<Empty, Empty> Subject = new(Empty.Descriptor.FullName, GrainFormat.Protobuf<Empty>(), GrainFormat.Protobuf<Empty>());

    readonly CellHandlers _handlers = new(method);
    readonly List<string> _callerErrors = [];
    int _experiment;
    int _started;
    int _ended;

    string Identity => $"grain{_experiment}";

    /// <summary>A worker cannot set a reminder, but it can inherit one from an earlier version of its kind.</summary>
    bool InheritsReminder => grain == GrainForm.Worker && origin == CallOrigin.Reminder;

    /// <summary>Returns the behavior of calls that are accepted, and checks that each successful one runs once.</summary>
    public Behavior Observe()
    {
        var seen = Behavior.None;
        Simulate(async () =>
        {
            if (await YieldsAsync(amongReentrantCalls: false, changes: false)) seen |= Behavior.Yields;
            if (await RollsBackAsync(throws: true)) seen |= Behavior.RollsBack;
            // No call can be in progress before an activation.
            if (origin == CallOrigin.Lifecycle) return;
            if (await OvertakesWriterAsync()) seen |= Behavior.OvertakesWriter;
            if (await YieldsAsync(amongReentrantCalls: true, changes: false)) seen |= Behavior.YieldsAmongReentrantCalls;
            var mayChange = grain != GrainForm.Worker && method != MethodForm.ReadOnly;
            if (mayChange && await YieldsAsync(amongReentrantCalls: true, changes: true)) seen |= Behavior.YieldsAfterChange;
            if (await RollsBackAsync(throws: false)) seen |= Behavior.RollsBackWithCaller;
        });
        return seen;
    }

    /// <summary>Returns the error of a call from where its origin reports errors, and checks that the subject does not run.</summary>
    public string ObserveRejection()
    {
        using var log = new ThreadLog();
        using var routing = Proto.EngineLog.To(log);
        var error = "";
        Simulate(async () =>
        {
            log.Warnings.Clear(); // The node has warned about the kind at startup.
            await BeginAsync(_ => Task.CompletedTask);
            await CallSubjectAsync();
            await UntilAsync(() => _started > 0 || Errors().Any());
            await Delay(AwaitMs);
            Assert.Equal(0, _started);
            error = Assert.Single(Errors());
        });
        return error;

        IEnumerable<string> Errors() => origin switch
        {
            CallOrigin.Message or CallOrigin.Reminder => Cluster.DeadLetters.Select(letter => letter.Failure.Message),
            CallOrigin.OneWay or CallOrigin.Timer => log.Warnings,
            _ => _callerErrors,
        };
    }

    async Task<bool> YieldsAsync(bool amongReentrantCalls, bool changes)
    {
        await BeginAsync(me =>
        {
            if (changes) me.Change();
            return Delay(AwaitMs);
        });
        var reentrant = amongReentrantCalls ? CallReentrantAsync(_ => Delay(DueMs + (2 * AwaitMs))) : Task.CompletedTask;
        var call = CallSubjectAsync();
        await UntilAsync(() => _started > 0 || _callerErrors.Count > 0);
        var yields = false;
        await CallPlainAsync(_ => yields = _ended == 0);
        await CheckRanOnceAsync(call, reentrant);
        return yields;
    }

    async Task<bool> OvertakesWriterAsync()
    {
        await BeginAsync(_ => Task.CompletedTask);
        var call = CallSubjectAsync();
        var overtakes = false;
        await CallPlainAsync(async _ =>
        {
            Assert.Equal(0, _started);
            await Delay(DueMs + (2 * AwaitMs));
            overtakes = _started > 0;
        });
        await CheckRanOnceAsync(call);
        return overtakes;
    }

    /// <param name="throws">Whether the subject throws. Otherwise its caller does, if that runs in a transaction.</param>
    async Task<bool> RollsBackAsync(bool throws)
    {
        var hasAdded = false;
        await BeginAsync(async me =>
        {
            if (hasAdded) return; // A message or a reminder is retried until it succeeds.
            await me.Caller.Probe(Identity).Add(1);
            hasAdded = true;
            if (throws) throw new InvalidOperationException("The subject failed.");
        });
        await CallSubjectAsync(aborts: !throws);
        var attempts = throws && origin is CallOrigin.Message or CallOrigin.Reminder ? 2 : 1;
        await UntilAsync(() => _ended >= attempts);
        await Delay(AwaitMs);
        Assert.True(hasAdded);
        return await Probe(Identity).Balance() == 0;
    }

    async Task CheckRanOnceAsync(params Task[] calls)
    {
        await Task.WhenAll(calls);
        Assert.Empty(_callerErrors);
        await UntilAsync(() => _ended > 0);
        await Delay(AwaitMs);
        Assert.Equal(1, _started);
        Assert.Empty(Cluster.Sent);
        Assert.Empty(Cluster.DeadLetters);
    }

    /// <summary>Begins an experiment, and sets the reminder or the timer if that is the origin.</summary>
    async Task BeginAsync(Func<ICellMembers, Task> subject)
    {
        _experiment++;
        _started = _ended = 0;
        _callerErrors.Clear();
        _handlers.Subject = async me =>
        {
            _started++;
            try
            {
                await subject(me);
            }
            finally
            {
                _ended++;
            }
        };
        var due = TimeSpan.FromMilliseconds(DueMs);
        if (origin == CallOrigin.Timer) await CallPlainAsync(me => me.StartSubjectTimer(due));
        if (origin == CallOrigin.Reminder) await CallPlainAsync(me => me.RemindSubject(due));
        if (InheritsReminder) await Cluster.DeployAsync(0, Register(new GrainKinds(), GrainForm.Worker));
    }

    /// <summary>Calls the subject at the time when a reminder or a timer would.</summary>
    async Task CallSubjectAsync(bool aborts = false)
    {
        await Delay(DueMs);
        var error = await Record.ExceptionAsync(() => origin switch
        {
            CallOrigin.Call or CallOrigin.OwnTransaction => CallAsync(Client),
            CallOrigin.KeyedCall => CallAsync(Client.Once("key")),
            CallOrigin.OneWay => Client.CallAsync(Subject with { IsOneWay = true }, Kind, Identity, new Empty()),
            CallOrigin.Message => Probe("sender").Plain(Script(me => me.Send(to => _ = CallAsync(to)))),
            CallOrigin.InTransaction => Probe("sender").Transactional(Script(CallInTransactionAsync)),
            CallOrigin.ActorMessage => SendToPidAsync(),
            CallOrigin.Lifecycle => CallPlainAsync(_ => Task.CompletedTask),
            CallOrigin.Reminder or CallOrigin.Timer => Task.CompletedTask,
            _ => throw new NotSupportedException($"No experiment has the origin {origin}."),
        });
        if (error is not null) _callerErrors.Add(error.Message);

        Task CallAsync(IGrainCaller caller) => caller.CallAsync(Subject, Kind, Identity, new Empty());

        async Task CallInTransactionAsync(ProbeGrain sender)
        {
            await CallAsync(sender.Grains);
            if (aborts) throw new InvalidOperationException("The caller failed.");
        }
    }

    async Task SendToPidAsync()
    {
        var node = Cluster.Run.Running(Cluster.Run.Nodes[0]);
        Assert.NotNull(node);
        if (await node.RequestAsync(Kind, Identity, new Empty()) is GrainReply { Failure: { } failure }) throw new GrainCallException(failure);
    }

    Task<Empty> CallPlainAsync(Action<ICellMembers> body) => CallPlainAsync(me =>
    {
        body(me);
        return Task.CompletedTask;
    });

    Task<Empty> CallPlainAsync(Func<ICellMembers, Task> body) =>
        Cluster.Client().CallAsync<Empty>(Kind, Identity, new Int32Value { Value = AddScript(body) });

    Task<Empty> CallReentrantAsync(Func<ICellMembers, Task> body) =>
        Cluster.Client().CallAsync<Empty>(Kind, Identity, new UInt32Value { Value = (uint)AddScript(body) });

    int AddScript(Func<ICellMembers, Task> body)
    {
        _handlers.Scripts.Add(body);
        return _handlers.Scripts.Count - 1;
    }

    async Task UntilAsync(Func<bool> holds)
    {
        while (!holds()) await Delay(10);
    }

    void Simulate(Func<Task> experiments)
    {
        Options = Options with { Partitions = 1, Limit = TimeSpan.FromMinutes(1), Grains = new() { DeadLetterAfter = TimeSpan.FromSeconds(2) } };
        Run(kinds => Register(kinds, InheritsReminder ? GrainForm.Durable : grain), async () =>
        {
            await Probe("sender").Add(1); // The experiments are timed, so they begin after the election.
            await experiments();
        });
    }

    GrainKinds Register(GrainKinds kinds, GrainForm form)
    {
        var activatesSubject = origin == CallOrigin.Lifecycle;
        if (form == GrainForm.InMemory) return kinds.Add(Kind, () => new InMemoryCellGrain(_handlers, activatesSubject));
        return kinds.Add(Kind, () => new CellGrain(_handlers, activatesSubject), new GrainKindOptions { Workers = form == GrainForm.Worker ? 1 : 0 });
    }
}
